// Arabic, translated by a model.

import type { Translation } from "../../core/words";
import type { en } from "./en";

export const words: Translation<typeof en> = {
  scheduledMessages: "الرسائل المجدولة",
  noneScheduled: "لا توجد رسائل مجدولة في هذه الدردشة.",
  schedule: "جدولة",
  sendAt: "التاريخ والوقت",
  inAnHour: "بعد ساعة",
  tomorrowMorning: "صباح الغد",
  sendNow: "إرسال الآن",
  change: "تعديل",
  cancelSending: "إلغاء الإرسال",
  reallyCancel: "هل تريد حذفها فعلًا؟",
  notSent: "لم تُرسل: {reason}",
  timePassed: "مضى هذا الوقت. اختر وقتًا لاحقًا.",
  timeTooFar: "يمكن جدولة الرسالة قبل سنة على الأكثر.",
  clockWrong: "ساعة هذا الجهاز غير صحيحة. الوقت الآن {time}.",
  textMissing: "الرسالة بلا نص.",
  tooMany: "الرسائل المجدولة كثيرة جدًا. أرسل واحدة أو ألغها أولًا.",
  alreadySent: "أُرسلت هذه الرسالة بالفعل.",
};
