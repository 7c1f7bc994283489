/** Synchronous for a plain value. Resource options such as `ignoreChanges` take no promise, so nodes may have to wait. */
export function whenResolved<T, R>(value: T | Promise<T>, next: (value: T) => R | Promise<R>): R | Promise<R> {
  return value instanceof Promise ? value.then(next) : next(value);
}
