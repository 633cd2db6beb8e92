// What the first screen does not wait for: files, menus, bars, the search and notifications. It loads right after.

import { translatedRefusal } from "../core/refusal_text";
import { addStyle } from "../core/style";
import filesCss from "../style/files.css" with { type: "text" };
import { translateRefusalsBy } from "./failure";
import css from "./later.css" with { type: "text" };

addStyle(filesCss);
addStyle(css);
translateRefusalsBy(translatedRefusal);

export { explainEndedCall } from "./calls/ended";
export { explainCallButton } from "./calls/other_calls";
export { ChangesBar } from "./changes_bar";
export { followNames } from "./fresh_names";
export { JoinBar } from "./join_bar";
export { linkCard } from "./links/card";
export { media } from "./media/media";
export { openChatMenu } from "./menus/chat_menu";
export { openMessageMenu } from "./menus/message_menu";
export { PushApi } from "./notify/api";
export { Notifier } from "./notify/notifier";
export { notificationOffer } from "./notify/offer";
export { senderRights } from "./offers";
export { keepPageOffline } from "./offline";
export { PinsView } from "./pins";
export { RepliesBar } from "./replies";
export { ScheduledButton } from "./schedule/button";
export { SearchView } from "./search";
export { showWaiting } from "./waiting";
export { editOf, lastOwnText, saveEdit } from "./write/edits";
export { addressed } from "./write/members";
export { MentionList } from "./write/mention_list";
export { adoptOldUploads, forgetUploadsOf } from "./write/old_uploads";
export { SlowMode } from "./write/slow_mode";
export { Tray } from "./write/tray";
export { uploadRow } from "./write/upload_row";
