/** The engine with the pack says of staging, and of every violating change to it, what the offline evaluator says. */
import { describePolicyParity } from "./policy-parity";

describePolicyParity("staging", 300);
