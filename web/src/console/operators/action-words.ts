// Puts an action of the audit log, which is a route or a method of the server API, into words.

import { t } from "../../words/operators";

/** The words for what operators do most. */
const ACTION_WORDS = {
  "POST /v1/console/session": "actionSignIn",
  "POST /v1/console/oidc/finish": "actionSignIn",
  "POST /v1/console/setup": "actionSetUp",
  "DELETE /v1/console/session": "actionLogOut",
  "PUT /v1/console/password": "changePassword",
  "POST /v1/operators": "add",
  "PATCH /v1/operators/{name}": "actionChangeOperator",
  "DELETE /v1/operators/{name}": "actionRemoveOperator",
  "POST /v1/applications": "actionCreateApplication",
  "PATCH /v1/applications/{application}": "actionChangeApplication",
  "DELETE /v1/applications/{application}": "actionDeleteApplication",
  "POST /v1/applications/{application}/rotate-seed": "actionEndLinks",
  "POST /v1/keys": "actionCreateKey",
  "PATCH /v1/keys/{key}": "actionLimitKey",
  "POST /v1/keys/{key}/rotate": "actionRotateKey",
  "DELETE /v1/keys/{key}": "actionRevokeKey",
  "GET /v1/backup": "actionBackup",
  "POST /v1/backup/stored": "actionNoteBackup",
  "POST /v1/backup/locations": "actionNoteLocation",
  "RoomService/CreateRoom": "actionOpenRoom",
  "RoomService/DeleteRoom": "actionCloseRoom",
  "RoomService/RemoveParticipant": "actionRemoveParticipant",
  "PUT /v1/accounts/{user}/password": "resetPassword",
  "POST /v1/accounts": "actionCreateAccount",
  "POST /v1/accounts/import": "actionImportAccounts",
  "POST /v1/accounts/{user}/export": "actionExportPerson",
  "POST /v1/groups": "actionCreateGroup",
  "POST /v1/groups/{group}/members": "actionAddMembers",
  "POST /v1/groups/{group}/members/remove": "actionRemoveMembers",
  "POST /v1/groups/{group}/reports/{id}/review": "actionReviewReport",
  "POST /v1/reports/{id}/review": "actionReviewReport",
  "POST /v1/rooms/{room}/invite-links": "actionCreateInvite",
  "PATCH /v1/rooms/{room}/visitors/{identity}": "actionDecideOnGuest",
  "RoomService/MutePublishedTrack": "actionMute",
  "POST /v1/streams/{stream}/links": "actionStreamLinks",
  "DELETE /v1/streams/{stream}/publisher": "actionDisconnect",
  "SIP/CreateSIPParticipant": "actionDial",
} as const;

/** What the others act on, by a segment of the route or by the end of the method's name. */
const SUBJECTS = [
  ["subjectAccount", /^accounts$|^state$/],
  ["subjectProfile", /^profiles$|^profile$/],
  ["subjectLogin", /^sessions$/],
  ["subjectGroup", /^groups$/],
  ["subjectMember", /^members$/],
  ["subjectConversation", /^conversations$/],
  ["subjectMessages", /^messages$|^search$/],
  ["subjectReport", /^reports$/],
  ["subjectFile", /^files$/],
  ["subjectRoom", /^rooms$|^owned-rooms$|RoomMetadata$/],
  ["subjectParticipant", /Participant$|Subscriptions$/],
  ["subjectAdmission", /^door$/],
  ["subjectBreakouts", /^breakouts$/],
  ["subjectBoard", /^board$/],
  ["subjectPoll", /^polls$/],
  ["subjectLink", /^invite-links$|^host-links$|^link$/],
  ["subjectStream", /^streams$|^owned-streams$/],
  ["subjectDetails", /^card$/],
  ["subjectBan", /^ban$|^restraints$/],
  ["subjectIngress", /^ingress$|Ingress$/],
  ["subjectEgress", /^egress$|^bypass$|Egress$/],
  ["subjectRecording", /^recordings$|^owned-recordings$|^recording$|^pages$/],
  ["subjectAsset", /^assets$|^uploads$|^transcripts$/],
  ["subjectTask", /^tasks$/],
  ["subjectTemplate", /^templates$|^orchestrations$/],
  ["subjectCallback", /^callbacks$|^webhooks$/],
  ["subjectNode", /^nodes$/],
  ["subjectTrunk", /Trunk$/],
  ["subjectRule", /DispatchRule$/],
] as const;

/** The last word of these routes means something else than in `SUBJECTS`. */
const OTHER_MEANING =
  /\/(board\/pages|friends\/groups|v1\/uploads|assets\/uploads\/\{id\}|\{stream\}\/recording)(\/\{\w+\})?$/;
/** These end a recording, and keep its file. */
const STOPPING = /^DELETE .*\/(egress|bypass)\b/;

const VERBS = [
  ["verbRead", /^(GET|List|Get)/],
  ["verbCreate", /^(POST|Create)/],
  ["verbChange", /^(PATCH|Update)/],
  ["verbSet", /^PUT/],
  ["verbDelete", /^(DELETE|Delete)/],
  ["verbStart", /^Start/],
  ["verbStop", /^Stop/],
] as const;

/** What was done. Unless the words are exact, the reader needs the route too. */
export function actionWords(action: string): { text: string; isExact: boolean } {
  if (Object.hasOwn(ACTION_WORDS, action)) {
    return { text: t(ACTION_WORDS[action as keyof typeof ACTION_WORDS]), isExact: true };
  }

  const [first = "", ...segments] = action.split("/").filter((segment) => !segment.startsWith("{"));
  const method = first.endsWith(" ") ? first : (segments[0] ?? "");
  const verb = STOPPING.test(action) ? "verbStop" : VERBS.find(([, pattern]) => pattern.test(method))?.[0];
  const subjects = segments.map((segment) => SUBJECTS.find(([, pattern]) => pattern.test(segment))?.[0]);
  if (OTHER_MEANING.test(action)) subjects.fill(undefined, -1);
  const subject = subjects.filter(Boolean).at(-1);
  if (subject === undefined) return { text: t("actionOther"), isExact: false };

  // Deleting a stream's poster must not read as deleting the stream.
  const isExact = verb !== undefined && subjects.at(-1) === subject;
  return { text: t(isExact || verb === "verbRead" ? verb : "verbManage", { subject: t(subject) }), isExact };
}

/** The server searches routes: this is the one of `actions` that reads as `text`, or else `text` itself. */
export function searchedText(text: string, actions: string[]): string {
  const readsSo = (action: string): boolean => actionWords(action).text.toLowerCase() === text.toLowerCase();
  return [...actions, ...Object.keys(ACTION_WORDS)].find(readsSo) ?? text;
}
