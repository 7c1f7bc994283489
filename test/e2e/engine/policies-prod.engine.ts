/** The engine with the pack says of prod, and of every violating change to it, what the offline evaluator says. */
import { describePolicyParity } from "./policy-parity";

describePolicyParity("prod", 300);
