// A board's pages as people count them: by document. Pure.

import { homeRoom } from "../core/token";
import { type Board, type BoardDocument, type Content, PAGES_MAX, type Page } from "./model";

/** A document with its pages, or the pages that belong to none. */
export interface Section {
  document: BoardDocument | undefined;
  pages: Page[];
}

/** Where a page is. All numbers count from 1. */
export interface Position {
  section: Section;
  page: number;
  pages: number;
  /** 0 for a page of no document. */
  document: number;
  documents: number;
}

/** The pages of no document come first. No section is empty. */
export function sectionsOf({ pages, documents = [] }: Board): Section[] {
  const isLoose = ({ id }: Page): boolean => documents.every((document) => !document.pages.includes(id));
  const ofDocuments = documents.map((document) => ({
    document,
    pages: pages.filter(({ id }) => document.pages.includes(id)),
  }));
  return [{ document: undefined, pages: pages.filter(isLoose) }, ...ofDocuments].filter((one) => one.pages.length > 0);
}

export function positionOf(board: Board, id: string): Position | undefined {
  const sections = sectionsOf(board);
  const section = sections.find(({ pages }) => pages.some((page) => page.id === id));
  if (section === undefined) return undefined;

  const ids = pageIdsOf(section);
  const documents = sections.filter(({ document }) => document !== undefined);
  return {
    section,
    page: ids.indexOf(id) + 1,
    pages: ids.length,
    document: documents.indexOf(section) + 1,
    documents: documents.length,
  };
}

/**
 * The pages through which the arrows lead from a page. They leave its document only for pages that were shown, since
 * another document may begin or end with the solutions.
 */
export function pagesInReach(board: Board, from: string): Page[] {
  return sectionsOf(board).flatMap(({ pages }) =>
    pages.some(({ id }) => id === from) ? pages : pages.filter(({ id }) => !board.withheld?.includes(id)),
  );
}

/**
 * Where a lasting board opens in a new meeting, since the last one may have ended on the solutions. Undefined if it
 * needs a new page.
 */
export function openingPage({ board, elements }: Content): string | undefined {
  const position = positionOf(board, board.page);
  const first = position?.section.document?.pages[0];
  if (position === undefined || first === undefined || !board.withheld?.includes(board.page)) return board.page;
  if (position.documents === 1) return first;

  // Among several documents, one may be nothing but solutions, and so may a page that was drawn on.
  const drawnOn = new Set([...elements.values()].map(({ page }) => page));
  const empty = board.pages.find(({ id, slide }) => !slide && !drawnOn.has(id));
  return empty?.id ?? (board.pages.length < PAGES_MAX ? undefined : first);
}

/** Whether a room has a document from its main room, where alone it can be changed. */
export function isFromMainRoom(room: string, { pages }: BoardDocument): boolean {
  // The server begins the ids of a breakout room's own pages with a b.
  return homeRoom(room) !== room && !pages.some((page) => page.startsWith("b"));
}

/** A page keeps its number in a breakout room, whose board lacks those that were not shown. */
export function pageIdsOf({ document, pages }: Section): string[] {
  return document?.pages ?? pages.map(({ id }) => id);
}
