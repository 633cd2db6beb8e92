// Arabic, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  ownedRooms: "الغرف التي تملكها الحسابات",
  meetings: "الاجتماعات",
  title: "العنوان",
  owner: "المالك",
  participants: "المشاركون",
  suspended: "معلّقة",
  remove: "حذف",
  reallyRemove: "حذفها مع تسجيلاتها؟",
  mayStartMeetings: "يحق له بدء اجتماعات",
  mark: "السماح بالاجتماعات",
  unmark: "منع الاجتماعات",
  reallyUnmark: "إنهاء اجتماعاته وإيقاف روابطه؟",
  mayOwn: "يحق لهذا الحساب امتلاك غرف والتسجيل والبث فيها.",
  mayNotOwn: "لا يحق لهذا الحساب امتلاك غرف.",
  markIgnored: "لا أثر للزر ما دامت قيمة meetings.owners هي «{value}».",
  disableWarning: "سيُسجَّل خروج {user}. وتتوقف روابط غرفه وبثوثه وتسجيلاته إلى أن تفعّل الحساب من جديد.",
  eraseWarning:
    "سيُمحى {user} نهائيًا مع رسائله وملفاته ومكالماته وغرفه وبثوثه وتسجيلاته. وتنتقل مجموعاته إلى أعضاء آخرين.",
  itsRooms: "الغرف: {titles}",
  itsStreams: "البثوث: {titles}",
  itsRecordings: "التسجيلات: {number}",
  itsGroups: "المجموعات: {titles}. لاختيار من يرثها، افتح «المجموعات» أولًا واضغط «الأعضاء» ثم «تعيين كمالك».",
  transferFirst: "للاحتفاظ بها وبروابطها، انقلها أولًا: اضغط «الاجتماعات» بجانب الحساب.",
  otherRoomsOfTitle: "هذه الروابط ليست للغرف التي تملكها الحسابات بهذا العنوان. إن أردت إحداها فاخترها:",
};
