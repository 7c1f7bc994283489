/**
 * The minor version of the Pulumi CLI 3 that the tests run (dev/tools/pulumi), and whose behavior the offline preview
 * follows. It is also the oldest that may deploy.
 */
export const PULUMI_CLI_MINOR_VERSION = 280;
export const PULUMI_INSTALL_PAGE = "https://www.pulumi.com/docs/install/";
