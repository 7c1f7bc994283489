/**
 * Stands in for what libraries load at their start and no test uses (moduleNameMapper in jest.config.js): each test file, and each recording of a stack, would load
 * it anew. A test that needs one after all fails, because nothing is here.
 */
export {};
