/** The tag by which the owner of a VPC can say what a subnet is for. Palisade's own subnets have it too. */
export const TIER_TAG = "palisade:segment";
