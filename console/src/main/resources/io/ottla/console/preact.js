// Re-exports the Preact globals. The libraries are classic scripts that precede the modules in the bundle.
export const { h, render } = preact;
export const { useCallback, useEffect, useErrorBoundary, useId, useLayoutEffect, useMemo, useRef, useState } = preactHooks;
