// The board's two bars: tools above the sheet, pages, zoom and options below it.

import type { JSX } from "preact";
import type { CallContext } from "../call/features";
import { iconPath } from "../core/icons";
import { homeRoom } from "../core/token";
import { locale } from "../core/words";
import { t } from "../words/board";
import { t as menuWords } from "../words/board-menu";
import type { BoardClient } from "./client";
import { Documents } from "./documents";
import { addPage } from "./edits";
import { KINDS, newId, PAGES_MAX, type Page } from "./model";
import { Options } from "./options";
import type { Pen, Tool } from "./pen";
import { pagesInReach, positionOf } from "./sections";
import type { Sheet } from "./sheet";
import type { SlidePicker } from "./slides";
import { ZOOM_STEP } from "./viewport";

const TOOLS: Tool[] = ["hand", "select", ...KINDS, "eraser"];
const HOST_TOOLS: Tool[] = ["pointer", ...TOOLS];
const COLORS = { black: "#1b1b1b", red: "#d92d20", blue: "#175cd3", green: "#099250", yellow: "#f5b400" } as const;
const THICKNESSES = ["thin", "medium", "thick"] as const;

/** On the grid of `core/icons.ts`. */
const ICONS = {
  hand: "M12 3v18M3 12h18M9.5 5.5 12 3l2.5 2.5M9.5 18.5 12 21l2.5-2.5M5.5 9.5 3 12l2.5 2.5M18.5 9.5 21 12l-2.5 2.5",
  select: "M6 3.5v15l4.2-3.8 2.8 6 2.6-1.2-2.8-5.9 5.7-.4z",
  pointer:
    "M10 12a2 2 0 1 0 4 0 2 2 0 1 0-4 0zM12 4v3M12 17v3M4 12h3M17 12h3M6.5 6.5l2 2M15.5 15.5l2 2M17.5 6.5l-2 2M8.5 15.5l-2 2",
  draw: iconPath("pen"),
  pen: iconPath("pen"),
  highlighter: "M9 15l-2-2 9-9 4 4-9 9zM7 13l-2 5h5l1-1M4 21h16",
  line: "M5 19 19 5",
  arrow: "M5 19 19 5M10 5h9v9",
  rectangle: "M4 6h16v12H4z",
  ellipse: "M3 12a9 7 0 1 0 18 0 9 7 0 1 0-18 0z",
  text: "M5 7.5V5h14v2.5M12 5v14M9 19h6",
  eraser: "M8.5 19.5 3.5 14.5 14 4l6.5 6.5-9 9zM8.5 9.5 15 16M8.5 19.5H20",
  undo: "M8.5 5 4 9.5 8.5 14M4 9.5h10.5a5 5 0 0 1 0 10H11",
  redo: "M15.5 5 20 9.5 15.5 14M20 9.5H9.5a5 5 0 0 0 0 10H13",
  previous: iconPath("back"),
  next: "M9.5 5.5 16 12l-6.5 6.5",
  add: iconPath("attach"),
  pages: iconPath("grid"),
  zoomOut: "M10.5 17a6.5 6.5 0 1 0 0-13 6.5 6.5 0 0 0 0 13zM15.5 15.5l5 5M8 10.5h5",
  zoomIn: "M10.5 17a6.5 6.5 0 1 0 0-13 6.5 6.5 0 0 0 0 13zM15.5 15.5l5 5M8 10.5h5M10.5 8v5",
  fitPage: "M3.5 8V3.5H8M20.5 8V3.5H16M3.5 16v4.5H8M20.5 16v4.5H16M8.5 7.5h7v9h-7z",
  fitWidth: "M3.5 5v14M20.5 5v14M7 12h10M9.5 9.5 7 12l2.5 2.5M14.5 9.5 17 12l-2.5 2.5",
  options: iconPath("settings"),
  close: iconPath("close"),
};

interface ButtonProps {
  icon: keyof typeof ICONS;
  label: string;
  pressed?: boolean;
  disabled?: boolean;
  run: () => void;
}

/** A disabled one keeps the focus, which the last undo would lose otherwise. */
function Button({ icon, label, pressed, disabled = false, run }: ButtonProps): JSX.Element {
  return (
    <button
      type="button"
      data-action={icon}
      aria-label={label}
      title={label}
      aria-pressed={pressed}
      aria-disabled={disabled}
      onClick={disabled ? undefined : run}
    >
      <svg viewBox="0 0 24 24" class="icon" aria-hidden="true">
        <path d={ICONS[icon]} />
      </svg>
    </button>
  );
}

interface BarProps {
  client: BoardClient;
  page: string;
}

export function ToolBar({ client, page, pen, changed }: BarProps & { pen: Pen; changed: () => void }): JSX.Element {
  if (!client.mayDraw) return <p class="board-bar note">{t("viewOnly")}</p>;

  const choose = (choice: Partial<Pick<Pen, "tool" | "color" | "thickness">>): void => {
    // Somebody who picks a colour before any tool wants to draw.
    if (!pen.isChosen) pen.tool = "pen";
    Object.assign(pen, choice, { isChosen: true });
    changed();
  };
  return (
    <div class="board-bar">
      <fieldset class="board-group" aria-label={t("tools")}>
        {(client.call.isHost() ? HOST_TOOLS : TOOLS).map((tool) => (
          <Button key={tool} icon={tool} label={t(tool)} pressed={pen.tool === tool} run={() => choose({ tool })} />
        ))}
      </fieldset>
      <div class="board-group">
        <fieldset aria-label={t("color")}>
          {(Object.keys(COLORS) as (keyof typeof COLORS)[]).map((name) => (
            <button
              key={name}
              type="button"
              data-action={name}
              aria-label={t(name)}
              title={t(name)}
              aria-pressed={pen.color === COLORS[name]}
              onClick={() => choose({ color: COLORS[name] })}
            >
              <span class="board-swatch" style={{ background: COLORS[name] }} />
            </button>
          ))}
        </fieldset>
        <select
          aria-label={t("thickness")}
          value={pen.thickness}
          onChange={(event) => choose({ thickness: Number(event.currentTarget.value) })}
        >
          {THICKNESSES.map((name, index) => (
            <option key={name} value={index + 1}>
              {t(name)}
            </option>
          ))}
        </select>
        <Button
          icon="undo"
          label={t("undo")}
          disabled={!client.history.canUndo(page)}
          run={() => client.history.undo(page)}
        />
        <Button
          icon="redo"
          label={t("redo")}
          disabled={!client.history.canRedo(page)}
          run={() => client.history.redo(page)}
        />
      </div>
    </div>
  );
}

interface PageBarProps extends BarProps {
  sheet: Sheet;
  picker: SlidePicker;
  isScreen: boolean;
  putAway: () => void;
}

export function PageBar({ client, page, sheet, picker, isScreen, putAway }: PageBarProps): JSX.Element {
  const showOptions = (): void =>
    client.call.showDialog(t("options"), (close) => (
      <Options client={client} page={page} isScreen={isScreen} close={close} />
    ));
  const closeLabel = isScreen ? t("stopDrawing") : t(client.mayClose ? "closeForAll" : "hide");

  return (
    <div class="board-bar">
      {!isScreen && <Pages client={client} page={page} picker={picker} />}
      <div class="board-group">
        <Zoom sheet={sheet} />
        {sheet.hasToolSwitch && client.mayDraw && (
          <Button icon="draw" label={t("draw")} pressed={sheet.areToolsShown} run={() => sheet.toggleTools()} />
        )}
        {(!isScreen || client.call.isHost()) && <Button icon="options" label={t("options")} run={showOptions} />}
        <Button icon="close" label={closeLabel} run={putAway} />
      </div>
      {!isScreen && leadsGroups(client.call) && <span class="board-groups">{menuWords("groupsFollow")}</span>}
      {client.replica.isSaving && <span class="board-saving">{t("saving")}</span>}
    </div>
  );
}

/** Whether people in breakout rooms see what this user shows. A host who is alone would not expect that. */
function leadsGroups(call: CallContext): boolean {
  return call.isHost() && homeRoom(call.room.name) === call.room.name && call.peopleElsewhere().length > 0;
}

function AddSlides({ picker }: { picker: SlidePicker }): JSX.Element {
  const { added } = picker;
  return (
    <button
      type="button"
      class="board-add-slides"
      data-action="slides"
      title={t("addSlidesHint")}
      aria-live="polite"
      onClick={() => picker.choose({ show: true })}
    >
      {added === undefined ? t("addSlides") : t("addingSlide", { number: added + 1 })}
    </button>
  );
}

function Zoom({ sheet }: { sheet: Sheet }): JSX.Element {
  const { viewport } = sheet;
  const step = (icon: "zoomIn" | "zoomOut", factor: number): JSX.Element => (
    <Button icon={icon} label={t(icon)} disabled={!viewport.canZoom(factor)} run={() => sheet.zoomBy(factor)} />
  );
  return (
    <fieldset aria-label={t("zoom")}>
      {step("zoomOut", 1 / ZOOM_STEP)}
      <span class="board-zoom">{viewport.zoom.toLocaleString(locale(), { style: "percent" })}</span>
      {step("zoomIn", ZOOM_STEP)}
      <Button icon="fitPage" label={t("fitPage")} pressed={viewport.fit === "page"} run={() => sheet.fit("page")} />
      <Button icon="fitWidth" label={t("fitWidth")} pressed={viewport.fit === "width"} run={() => sheet.fit("width")} />
    </fieldset>
  );
}

/** A host turns the pages for everybody. A guest leafs through those that were shown. */
function Pages({ client, page, picker }: BarProps & { picker: SlidePicker }): JSX.Element {
  const isHost = client.call.isHost();
  const pages = isHost ? pagesInReach(client.board, page) : client.readablePages;
  const index = pages.findIndex(({ id }) => id === page);
  const turnButton = (icon: "previous" | "next", label: string, to: Page | undefined): JSX.Element | false =>
    (isHost || pages.length > 1) && (
      <Button
        icon={icon}
        label={label}
        disabled={to === undefined}
        run={() => to && (isHost ? client.turnTo(to.id) : client.lookAt(to.id))}
      />
    );

  const showAll = (): void =>
    client.call.showDialog(t("allPages"), (close) => <Documents client={client} picker={picker} close={close} />);
  const add = (): void => {
    const id = newId();
    client.edit(addPage(client.board, id));
    client.turnTo(id);
  };
  return (
    <div class="board-group board-pages">
      {isHost && <AddSlides picker={picker} />}
      {turnButton("previous", t("previousPage"), pages[index - 1])}
      <PagePosition client={client} page={page} />
      {turnButton("next", t("nextPage"), pages[index + 1])}
      {isHost && <Button icon="pages" label={t("allPages")} run={showAll} />}
      {isHost && <Button icon="add" label={t("addPage")} disabled={client.board.pages.length >= PAGES_MAX} run={add} />}
    </div>
  );
}

function PagePosition({ client, page }: BarProps): JSX.Element | null {
  const position = positionOf(client.board, page);
  if (position === undefined) return null;

  const { section, ...numbers } = position;
  return (
    <span class="board-place" role="status">
      {section.document?.title && (
        <span class="board-title" dir="auto" title={section.document.title}>
          {section.document.title}
        </span>
      )}
      <span class="board-position">
        {t(section.document && numbers.documents > 1 ? "positionInDocuments" : "position", numbers)}
      </span>
    </span>
  );
}
