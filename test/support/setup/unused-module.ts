/**
 * An empty module that replaces modules that libraries load at startup and no test uses (`moduleNameMapper` in
 * jest.config.js). Each test file and each recording of a stack would otherwise load them again. A test that does need
 * such a module fails.
 */
export {};
