/**
 * @fileoverview Declarations of the library and browser APIs that the console uses and the type checker does not include.
 * @externs
 */

/** @type {{h: function(?, ?=, ...?): !Object, render: function(?, ?): void}} */
var preact;

/**
 * @type {{useCallback: function(?, !Array<?>): ?, useEffect: function(function(): ?, !Array<?>=): void,
 *   useErrorBoundary: function(function(!Error): void): !Array<?>, useId: function(): string,
 *   useLayoutEffect: function(function(): ?, !Array<?>=): void, useMemo: function(function(): ?, !Array<?>): ?, useRef: function(?): {current: ?},
 *   useState: function(?): !Array<?>}}
 */
var preactHooks;

/** @constructor */
function uPlot(options, data, element) {}

/** @type {{bars: function(!Object): !Function}} */
uPlot.paths;

uPlot.tzDate = function (date, zone) {};

/** @type {!Element} */
uPlot.prototype.over;

uPlot.prototype.setData = function (data) {};

uPlot.prototype.setSize = function (size) {};

uPlot.prototype.setSelect = function (range, fireHooks) {};

uPlot.prototype.posToVal = function (pixels, scale) {};

uPlot.prototype.destroy = function () {};
