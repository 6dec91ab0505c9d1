// Draws the charts of a report, and adds sorting, filtering and themes. Data is only ever set as text.

/**
 * @typedef {{ name: string, points: [number, number][], bounds: number[], figures: string[], model_of: string | null }} Line
 * @typedef {{ load: number, label: string, line: string | null }} LoadMark
 * @typedef {{ ticks: string[], latency: boolean, lines: Line[], faults: [number, number][], slo: number | null, unit: string, marks: LoadMark[], across: string, relative: string | null }} Chart
 */

// The Okabe-Ito palette. Lines also differ by their dashes.
const COLOURS = ["#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#d55e00", "#888888"];
const DASHES = [[], [8, 3], [2, 3], [14, 4]];
const HEIGHT = 230;
const LARGE_HEIGHT = 380;
// A relative chart with more values than this has lines instead of bars.
const BARS_MAX = 32;
// The share of the distance between two ticks that their bars fill.
const BARS_SPAN = 0.8;
// The narrowest bar that has room for its figures.
const LABELLED_BAR_WIDTH = 40;
const PRINT_WIDTH = 320;
/** @type {Record<string, number[]>} */
const DASHES_BY_STYLE = { dashed: [6, 3], dotted: [2, 3] };
const LARGE_PANEL_HEIGHT = 160;
const SMALL_PANEL_HEIGHT = 92;
// All panels have the same margins, so that a time has the same place in each.
const PANEL_LEFT = 62;
const PANEL_RIGHT = 28;
// A logarithmic axis ends at this multiple of its highest value.
const LOG_HEADROOM = 2;
const POINTER_GAP = 14;
// The distances that the ticks of a time axis can have, in seconds.
const TIME_TICKS = [0.001, 0.01, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 86400];
const root = document.documentElement;

/** @type {(selector: string, parent?: Element) => HTMLElement[]} */
const all = (selector, parent = root) => Array.from(parent.querySelectorAll(selector));

/** @type {(name: string) => () => string} */
const themed = (name) => () => getComputedStyle(root).getPropertyValue(name);

const themedAxis = () => ({ stroke: themed("--muted"), grid: { stroke: themed("--line"), width: 1 }, ticks: { show: false } });

/** @type {(element: HTMLElement) => boolean} */
const isExpanded = (element) => !element.closest("details:not([open]), [hidden]");

/** @type {(value: number) => string} */
const number = (value) => Number(value.toPrecision(3)).toLocaleString("en");

/** @type {(us: number) => string} */
const duration = (us) => (us >= 1e6 ? `${number(us / 1e6)}s` : us >= 1e3 ? `${number(us / 1e3)}ms` : `${number(us)}µs`);

/** @type {string[]} */
const seriesNames = [];

/**
 * A series looks the same in every chart.
 * @param {string} name
 */
function appearance(name) {
  if (!seriesNames.includes(name)) seriesNames.push(name);
  const index = seriesNames.indexOf(name);
  return { colour: COLOURS[index % COLOURS.length], dash: DASHES[index % DASHES.length] };
}

/**
 * A simulated line is a fainter, dotted form of the measured one.
 * @param {Line} line
 */
const appearanceOf = ({ name, model_of }) => (model_of ? { colour: `${appearance(model_of).colour}99`, dash: [2, 4] } : appearance(name));

/** @type {(plot: uPlot, chart: Chart) => void} */
function shadeFaults(plot, chart) {
  plot.ctx.save();
  plot.ctx.fillStyle = "#88888830";
  for (const fault of chart.faults) {
    const [from, to] = fault.map((seconds) => plot.valToPos(seconds, "x", true));
    plot.ctx.fillRect(from, plot.bbox.top, Math.max(to - from, 3), plot.bbox.height);
  }
  plot.ctx.restore();
}

/** @type {(plot: uPlot, chart: Chart) => void} */
function markCapacity(plot, { slo, marks }) {
  if (!slo) return;
  const { ctx, bbox } = plot;
  const y = plot.valToPos(slo, "y", true);
  ctx.save();
  // Each label has a row of its own, because the marks can be close together.
  marks.forEach(({ load, label, line }, row) => {
    const x = plot.valToPos(load, "x", true);
    const side = x > bbox.left + bbox.width / 2 ? -1 : 1;
    ctx.fillStyle = line ? appearance(line).colour : themed("--text")();
    ctx.fillRect(x, bbox.top, devicePixelRatio, bbox.height);
    ctx.textAlign = side < 0 ? "right" : "left";
    ctx.fillText(label, x + side * 6 * devicePixelRatio, bbox.top + (12 + 18 * row) * devicePixelRatio);
  });
  ctx.fillStyle = themed("--text")();
  ctx.textAlign = "left";
  ctx.fillRect(bbox.left, y, bbox.width, devicePixelRatio);
  ctx.fillText(`SLO ${duration(slo)}`, bbox.left + 6 * devicePixelRatio, y - 9 * devicePixelRatio);
  ctx.restore();
}

/** @type {(value: number) => string} */
const percent = (value) => `${value.toFixed(value > 0 && value < 1 ? 1 : 0)}%`;

/**
 * Draws the lines of a relative chart as groups of bars, each under its share and its absolute value.
 * @type {(plot: uPlot, chart: Chart) => void}
 */
function drawBars(plot, { lines }) {
  const { ctx, bbox } = plot;
  const shown = lines.filter((_, index) => plot.series[index + 1].show);
  const width = (BARS_SPAN * (plot.valToPos(1, "x", true) - plot.valToPos(0, "x", true))) / shown.length;
  /** @type {(weight: number, size: number) => string} */
  const font = (weight, size) => `${weight} ${size * devicePixelRatio}px ${getComputedStyle(document.body).fontFamily}`;
  ctx.save();
  ctx.textAlign = "center";
  ctx.textBaseline = "bottom";
  shown.forEach(({ name, points, figures }, index) => {
    for (const [x, y] of points) {
      const middle = plot.valToPos(x, "x", true) + (index - (shown.length - 1) / 2) * width;
      const top = plot.valToPos(y, "y", true);
      ctx.fillStyle = appearance(name).colour;
      ctx.fillRect(middle - 0.45 * width, top, 0.9 * width, bbox.top + bbox.height - top);
      if (width < LABELLED_BAR_WIDTH * devicePixelRatio) continue;

      ctx.fillStyle = themed("--text")();
      ctx.font = font(600, 15);
      ctx.fillText(percent(y), middle, top - 18 * devicePixelRatio, width);
      ctx.font = font(400, 12.5);
      ctx.fillText(figures[x], middle, top - 3 * devicePixelRatio, width);
    }
  });
  ctx.restore();
}

/** @type {(figure: HTMLElement, width: number) => uPlot} */
function draw(figure, width) {
  /** @type {Chart} */
  const chart = JSON.parse(all("script", figure)[0].textContent ?? "");
  const { ticks, lines, latency, slo, unit, marks, across, relative } = chart;
  const hasBars = relative != null && ticks.length * lines.length <= BARS_MAX;
  const margin = hasBars ? 0.5 : 0.2;
  const format = relative ? percent : latency ? duration : number;
  const isLarge = figure.closest(".large") != null;
  const font = `${isLarge ? 14 : 12}px ${getComputedStyle(figure).fontFamily}`;
  const axis = { ...themedAxis(), font, labelFont: font, labelSize: 22 };
  /** @type {uPlot.Axis.Grid} */
  const grid = { ...axis.grid, filter: (_, at) => at.map((y) => (!latency || Number.isInteger(Math.log10(y)) ? y : null)) };
  /** @type {uPlot.Series[]} */
  const series = lines.map((line) => {
    const { name, points, bounds, figures } = line;
    const { colour, dash } = appearanceOf(line);
    return {
      label: bounds.length ? `${name} (≥)` : name,
      stroke: colour,
      width: 2,
      dash: dash.map((length) => length * devicePixelRatio),
      points: { show: !hasBars && !line.model_of && points.length < 13, fill: colour, size: isLarge ? 9 : 6 },
      ...(hasBars && { paths: () => null }),
      value: (plot, y, _, at) => {
        const x = plot.data[0][at ?? 0];
        return y == null ? "" : (bounds.includes(x) ? "≥" : "") + format(y) + (figures[x] ? ` (${figures[x]})` : "");
      },
    };
  });
  /**
   * An axis of loads includes its marks. A point over time is in the middle of its step.
   * @type {(first: number, last: number) => number}
   */
  const end = (first, last) => (slo ? 1.05 * Math.max(last, ...marks.map(({ load }) => load)) : first + last);
  /** @type {uPlot.Options} */
  const options = {
    width,
    height: isLarge ? LARGE_HEIGHT : HEIGHT,
    series: [{}, ...series],
    cursor: { y: false, drag: { x: false }, ...(hasBars && { x: false, points: { show: false } }) },
    scales: {
      x: { time: false, range: ({ data: [x] }) => (ticks.length ? [-margin, ticks.length - 1 + margin] : [0, end(x[0], x[x.length - 1])]) },
      y: latency
        ? { distr: 3, range: (_plot, min, max) => uPlot.rangeLog(Math.min(min, slo ?? min) || 1, Math.max(max, slo ?? max) || 10, 10, true) }
        : { range: (_plot, _min, max) => [0, relative ? 112 : max * 1.05 || 1] },
    },
    axes: [
      ticks.length
        ? { ...axis, ...(across && { label: across }), ...(hasBars && { grid: { show: false } }), size: 30, incrs: [1, 2, 5, 10, 50], space: 36, values: (_, at) => at.map((x) => ticks[x] ?? "") }
        : { ...axis, size: 30, space: 70, values: (_, at) => at.map((x) => (slo ? number(x) + unit : `${x}s`)) },
      { ...axis, ...(relative && { label: relative, incrs: [25] }), grid, size: 60, values: (_, at) => at.map((y) => (y == null ? "" : format(y))) },
    ],
    hooks: { drawAxes: [(plot) => shadeFaults(plot, chart), (plot) => markCapacity(plot, chart)], draw: hasBars ? [(plot) => drawBars(plot, chart)] : [] },
  };
  const data = uPlot.join(lines.map(({ points }) => [points.map(([x]) => x), points.map(([, y]) => y)]));
  const plot = new uPlot(options, data, figure);
  all(".u-marker", figure).slice(1).forEach((marker, index) => {
    const { colour, dash } = appearanceOf(lines[index]);
    const [on = 1, off = 0] = hasBars ? [] : dash;
    const sample = Object.assign(document.createElement("canvas"), { width: 26, height: 3, className: hasBars ? "bar" : "" });
    const ctx = /** @type {CanvasRenderingContext2D} */ (sample.getContext("2d"));
    ctx.fillStyle = colour;
    for (let x = 0; x < sample.width; x += on + off) ctx.fillRect(x, 0, on, sample.height);
    marker.replaceWith(sample);
  });
  return plot;
}

/** @type {(value: number) => string} */
function bytes(value) {
  const power = Math.min(Math.max(Math.floor(Math.log10(value) / 3), 0), 3);
  return `${number(value / 1000 ** power)}${["B", "kB", "MB", "GB"][power]}`;
}

/** @type {Record<string, (value: number) => string>} */
const UNITS = { rate: (value) => `${number(value)}/s`, micros: duration, bytes, count: number };

/** @type {(key: HTMLElement) => (number | null)[]} */
const valuesOf = (key) => (key.dataset.values ?? "").split(",").map((value) => (value === "" ? null : Number(value)));

/**
 * The steps of a cell's charts over time, in seconds. The last one ends with the window.
 * @param {HTMLElement} cell
 */
function stepsOf(cell) {
  const step = Number(cell.dataset.step) / 1e6;
  const length = Number(cell.dataset.length) / 1e6;
  return valuesOf(all("[data-values]", cell)[0]).map((_, index, { length: count }) => {
    const from = index * step;
    const to = index + 1 === count ? length : from + step;
    return { from, to, middle: (from + to) / 2 };
  });
}

/**
 * The ticks of a vertical axis: round numbers from 0 to at least `top`, or, if `floor` is above 0, powers of ten.
 * @type {(floor: number, top: number, intervals: number) => number[]}
 */
function ticksOf(floor, top, intervals) {
  if (floor > 0) {
    const lowest = Math.floor(Math.log10(floor));
    return Array.from({ length: Math.floor(Math.log10(LOG_HEADROOM * top)) - lowest + 1 }, (_, index) => 10 ** (lowest + index));
  }
  const least = Math.max(top / intervals, 1);
  const unit = 10 ** Math.floor(Math.log10(least));
  const step = unit * ([1, 1.5, 2, 2.5, 3, 4, 5, 6, 8].find((factor) => unit * factor >= least && Number.isInteger(unit * factor)) ?? 10);
  return Array.from({ length: Math.max(Math.ceil(top / step), 1) + 1 }, (_, index) => index * step);
}

/**
 * The line that `key` names in a legend. The style sheet gives both their colour and dashes.
 * @type {(key: HTMLElement, values: (number | null)[]) => uPlot.Series}
 */
function lineOf(key, values) {
  const style = getComputedStyle(key);
  const colour = () => style.getPropertyValue("--ink");
  const isAlone = (/** @type {number} */ at) => values[at] != null && values[at - 1] == null && values[at + 1] == null;
  // A resource is sampled once a second, so a shorter step without a value is no gap.
  const spanGaps = key.closest(".resource") != null;
  const dots = [...values.keys()].filter(isAlone);
  return {
    stroke: colour,
    fill: key.matches(".served, .level") ? () => `${colour()}22` : undefined,
    width: 2,
    dash: (DASHES_BY_STYLE[style.getPropertyValue("--dashes")] ?? []).map((length) => length * devicePixelRatio),
    spanGaps,
    points: { show: false, size: 5, fill: colour, filter: () => (spanGaps && dots.length > 1 ? null : dots) },
  };
}

/** @type {(panel: HTMLElement, width: number) => uPlot} */
function drawPanel(panel, width) {
  const cell = /** @type {HTMLElement} */ (panel.closest(".over-time"));
  const isLarge = panel.matches(".large");
  const format = UNITS[panel.dataset.unit ?? ""];
  const floor = Number(panel.dataset.floor);
  const ticks = ticksOf(floor, Number(panel.dataset.top), isLarge ? 4 : 2);
  const bottom = ticks[0];
  const top = floor > 0 ? LOG_HEADROOM * Number(panel.dataset.top) : ticks[ticks.length - 1];
  // The lines that the legend names first are drawn on top.
  const keys = all("[data-values]", panel).reverse();
  const values = keys.map(valuesOf);
  const axis = { ...themedAxis(), font: `11px ${getComputedStyle(panel).fontFamily}`, gap: 6 };
  /** @type {uPlot.Options} */
  const options = {
    width,
    height: isLarge ? LARGE_PANEL_HEIGHT : SMALL_PANEL_HEIGHT,
    padding: [8, PANEL_RIGHT, 0, 0],
    series: [{}, ...keys.map((key, index) => lineOf(key, values[index]))],
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { time: false, range: [0, Number(cell.dataset.axis) / 1e6] },
      y: { distr: floor > 0 ? 3 : 1, range: [bottom, top] },
    },
    axes: [
      { ...axis, size: 22, space: 56, incrs: TIME_TICKS, values: (_, at) => at.map((x) => `${x}s`) },
      { ...axis, size: PANEL_LEFT, splits: ticks, filter: (_, at) => at, values: (_, at) => at.map((y) => (y ? format(y) : "0")) },
    ],
  };
  const plot = new uPlot(options, [stepsOf(cell).map(({ middle }) => middle), ...values], panel);
  plot.root.role = "img";
  plot.root.ariaLabel = all("figcaption", panel)[0].innerText;

  plot.under.append(...all(".mark:not(.unanswered)", cell).map(shadeOf));
  if (panel.dataset.unit === "micros") plot.over.append(...all(".mark.unanswered", cell).map(shadeOf));
  for (const key of all("[data-limit]", panel)) {
    const scaled = floor > 0 ? Math.log : Number;
    const share = (scaled(Number(key.dataset.limit)) - scaled(bottom)) / (scaled(top) - scaled(bottom));
    const line = Object.assign(document.createElement("div"), { className: "limit-line" });
    line.style.bottom = `${100 * share}%`;
    plot.over.append(line);
  }
  return plot;
}

/**
 * A copy of the bands of `mark` that fills the height of a panel.
 * @param {HTMLElement} mark
 */
function shadeOf(mark) {
  const shade = Object.assign(document.createElement("div"), { className: mark.className.replace("mark", "shade") });
  shade.append(...all("i", mark).map((band) => band.cloneNode()));
  return shade;
}

/**
 * Shows the values of one step of `cell` beside a line through all its panels.
 * @type {(cell: HTMLElement, index: number, top: number) => void}
 */
function showStep(cell, index, top) {
  const { from, to, middle } = stepsOf(cell)[index];
  const box = all(".values", cell)[0];
  /** @type {(tag: string, text: string, className?: string) => HTMLElement} */
  const element = (tag, textContent, className = "") => Object.assign(document.createElement(tag), { textContent, className });
  const share = middle / (Number(cell.dataset.axis) / 1e6);
  const isBound = all(".mark.unanswered i", cell).some(({ style }) => {
    const offset = 100 * share - parseFloat(style.left);
    return offset >= 0 && offset <= parseFloat(style.width);
  });
  const rows = all("[data-values]", cell).filter(isExpanded).flatMap((key) => {
    const panel = /** @type {HTMLElement} */ (key.closest(".panel"));
    const values = valuesOf(key).slice(0, index + 1);
    // A resource keeps the value of its last sample.
    const value = (panel.matches(".resource") ? values.filter((it) => it != null) : values).at(-1);
    const name = key.textContent || all("b", panel)[0].innerText;
    const unit = panel.dataset.unit ?? "";
    const sign = isBound && unit === "micros" ? "≥" : "";
    return [element("span", name, key.className), element("b", value == null ? "–" : sign + UNITS[unit](value))];
  });
  box.replaceChildren(element("p", [from, to].map((time) => `${Number(time.toFixed(2))}s`).join(" – ")), ...rows);
  box.hidden = false;

  const x = PANEL_LEFT + share * (cell.clientWidth - PANEL_LEFT - PANEL_RIGHT);
  const left = x + POINTER_GAP + box.offsetWidth < cell.clientWidth ? x + POINTER_GAP : x - POINTER_GAP - box.offsetWidth;
  cell.style.setProperty("--cursor", `${100 * share}%`);
  box.style.left = `${Math.max(left, 0)}px`;
  box.style.top = `${top}px`;
}

/**
 * Lets the pointer and the arrow keys select a step of `cell`.
 * @param {HTMLElement} cell
 */
function followPointer(cell) {
  const stack = all(".panels", cell)[0];
  const steps = stepsOf(cell);
  let selected = -1;
  const hide = () => {
    all(".values", cell)[0].hidden = true;
    cell.style.removeProperty("--cursor");
  };
  /** @param {PointerEvent} event */
  const point = (event) => {
    const area = /** @type {Element} */ (event.target).closest(".u-over")?.getBoundingClientRect();
    const time = area ? ((event.clientX - area.left) / area.width) * (Number(cell.dataset.axis) / 1e6) : Infinity;
    selected = steps.findIndex(({ to }) => time <= to);
    if (selected < 0) return hide();
    showStep(cell, selected, event.clientY - stack.getBoundingClientRect().top + POINTER_GAP);
  };
  stack.addEventListener("pointermove", point);
  stack.addEventListener("pointerdown", point);
  // A finger leaves as soon as it is lifted.
  stack.addEventListener("pointerleave", (event) => event.pointerType === "touch" || hide());
  stack.addEventListener("blur", hide);
  stack.addEventListener("keydown", (event) => {
    if (event.key === "Escape") return hide();
    const move = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!move) return;
    event.preventDefault();
    selected = Math.min(Math.max(selected + move, 0), steps.length - 1);
    showStep(cell, selected, all(".panel", cell)[0].offsetTop + 2 * POINTER_GAP);
  });
}

/** @type {Map<HTMLElement, uPlot>} */
const plots = new Map();
let printing = false;

/**
 * A large chart and the only cell of a group take both columns of the paper, as in the style sheet.
 * @type {(figure: HTMLElement) => number}
 */
const printWidth = (figure) => (figure.closest(".large, .over-time:only-child") ? 2 * PRINT_WIDTH : PRINT_WIDTH);

/** Draws the charts that are not collapsed, at their current width and in the current theme. */
function layOut() {
  const figures = all(".chart, .panel").filter(isExpanded);
  const widths = figures.map((figure) => (printing ? printWidth(figure) : figure.clientWidth));
  figures.forEach((figure, index) => {
    const plot = plots.get(figure) ?? (figure.matches(".panel") ? drawPanel : draw)(figure, widths[index]);
    plots.set(figure, plot);
    // A batch is drawn at once, as printing needs.
    plot.batch(() => plot.setSize({ width: widths[index], height: plot.height }));
  });
}

/** @param {HTMLElement} table */
function makeSortable(table) {
  const heads = all("thead th", table);
  heads.forEach((head, column) => {
    const cells = all(`tbody tr > :nth-child(${column + 1})`, table);
    if (column > 0 && !cells.some((cell) => "sort" in cell.dataset)) return;
    const button = document.createElement("button");
    button.append(...head.childNodes);
    head.append(button);
    head.addEventListener("click", () => {
      const sign = (head.ariaSort ? head.ariaSort === "descending" : column === 0) ? 1 : -1;
      for (const other of heads) other.ariaSort = null;
      head.ariaSort = sign > 0 ? "ascending" : "descending";
      cells.sort((a, b) => {
        if (column === 0) return sign * a.innerText.localeCompare(b.innerText, "en", { numeric: true });
        const [x, y] = [a.dataset.sort, b.dataset.sort];
        // Missing values stay last.
        return x && y ? sign * (Number(x) - Number(y)) : Number(!x) - Number(!y);
      });
      all("tbody", table)[0].append(...cells.flatMap((cell) => cell.parentElement ?? []));
    });
  });
}

function filter() {
  const [text, status] = /** @type {HTMLInputElement[]} */ (all("#filter, #status")).map((input) => input.value);
  const words = text.toLowerCase().split(/[\s,]+/);
  for (const item of all("[data-name]")) {
    const name = item.dataset.name?.toLowerCase() ?? "";
    item.hidden = !words.every((word) => name.includes(word)) || (status !== "" && status !== item.dataset.status);
  }
  const shown = "[data-name]:not([hidden])";
  for (const group of all("[data-group]")) group.hidden = !group.querySelector(shown);
  for (const overview of all("[data-overview]")) overview.hidden = text !== "" || status !== "";
  all("#no-match")[0].hidden = all(shown).length > 0;
  layOut();
  for (const [figure, plot] of plots) {
    if (figure.matches(".panel")) continue;
    const hidden = all("[hidden] [data-series]", figure.closest("details") ?? figure).map((bar) => bar.dataset.series);
    plot.series.slice(1).forEach(({ label }, index) => {
      plot.setSeries(index + 1, { show: !hidden.includes(String(label).replace(" (≥)", "")) });
    });
  }
}

/** Paper is light, narrow and cannot be expanded. */
function preparePrint() {
  const [closed, theme] = [all("details:not([open])"), root.className];
  /** @param {boolean} on */
  const set = (on) => {
    printing = on;
    root.className = on ? "" : theme;
    for (const details of closed) details.toggleAttribute("open", on);
    layOut();
  };
  set(true);
  addEventListener("afterprint", () => set(false), { once: true });
}

root.classList.toggle("dark", matchMedia("(prefers-color-scheme: dark)").matches);
for (const bar of all("[data-series]")) bar.style.background = appearance(bar.dataset.series ?? "").colour;
all(".scroll table").forEach(makeSortable);
for (const link of all("#matrix a, .audit a, a.jump")) {
  link.addEventListener("click", () => {
    const target = all(link.getAttribute("href") ?? "")[0];
    for (const details of all("details")) if (details.contains(target)) details.toggleAttribute("open", true);
  });
}
all(".over-time").forEach(followPointer);
for (const group of all("details.card, details[data-group], .over-time details")) {
  group.addEventListener("toggle", () => group.hasAttribute("open") && !printing && filter());
}
all("#theme")[0].addEventListener("click", () => {
  root.classList.toggle("dark");
  layOut();
});
addEventListener("input", filter);
addEventListener("resize", layOut);
addEventListener("beforeprint", preparePrint);
layOut();
