// The menu of a message, and the report that it leads to.

import type { Message, ReportReason } from "@stoa/im";
import { useChat } from "@stoa/im/react";
import { type ReactElement, useEffect, useState } from "react";
import { Modal, Pressable, StyleSheet, View } from "react-native";
import { common, contacts, deleteOwn, failureText, later, REACTIONS, REASONS, senderRights, t } from "./page.js";
import { Button, Failure, Label } from "./parts.js";
import type { RowActions } from "./rows.js";
import { useTheme } from "./theme.js";

/** A message, and the text below its file. */
export interface MenuTarget {
  message: Message;
  caption: Message | undefined;
}

interface MenuProps extends MenuTarget {
  conversation: string;
  actions: RowActions;
  onReply: ((message: Message) => void) | undefined;
  onClose: () => void;
}

/** What the menu shows after a choice that needs another. */
type Step =
  | { kind: "report"; message: Message }
  | { kind: "confirm"; question: string; text: string; work: () => Promise<unknown> };

export function MessageMenu(props: MenuProps): ReactElement {
  const { colors } = useTheme();
  const [step, setStep] = useState<Step>();
  const { conversation, actions, onClose } = props;

  return (
    <Modal transparent aria-label={t("messageActions")} onRequestClose={onClose}>
      <Pressable role="button" aria-label={common("close")} style={styles.backdrop} onPress={onClose} />
      <View style={[styles.sheet, { backgroundColor: colors.surface }]}>
        {step === undefined && <Choices {...props} onStep={setStep} />}
        {step?.kind === "report" && <Report conversation={conversation} message={step.message} />}
        {step?.kind === "confirm" && <Label style={styles.note}>{step.question}</Label>}
        {step?.kind === "confirm" && (
          <Button
            text={step.text}
            color="danger"
            onPress={() => {
              onClose();
              actions.carry(step.work());
            }}
          />
        )}
        <Button text={common("close")} color="faint" onPress={onClose} />
      </View>
    </Modal>
  );
}

function Choices(props: MenuProps & { onStep: (step: Step) => void }): ReactElement {
  const client = useChat();
  const { conversation: id, message, caption, actions, onReply, onClose, onStep } = props;
  const { seq, sender, ownReactions } = message;
  const isOwn = sender === client.user;
  const seqs = caption === undefined ? [seq] : [seq, caption.seq];
  const [mayDelete, setMayDelete] = useState(false);
  useEffect(() => void senderRights(client, message).then((rights) => setMayDelete(rights.mayDelete)), [id, seq]);
  const { group } = client.conversation(id);
  const isAdmin = group !== undefined && (client.group(group)?.member?.role ?? "ROLE_MEMBER") !== "ROLE_MEMBER";

  const closing = (choose: () => void) => (): void => {
    onClose();
    choose();
  };
  const hide = (): void =>
    actions.carry(Promise.all(seqs.map((one) => client.channel(id).deleteMessage(one, { forMe: true }))));
  const confirm = (question: string, text: string, work: () => Promise<unknown>) => (): void =>
    onStep({ kind: "confirm", question, text, work });
  const recall = confirm(later("reallyDeleteForEveryone"), later("deleteForEveryone"), () =>
    Promise.all(seqs.map((one) => deleteOwn(client, id, one))),
  );
  const block = confirm(contacts("reallyBlock"), contacts("block"), () => client.roster.block(sender, true));
  const isBlocked = client.roster.blocked.has(sender);

  const offered: [text: string, isOffered: boolean, choose: () => void][] = [
    [t("reply"), onReply !== undefined, closing(() => onReply?.(message))],
    [
      later("replyInThread"),
      !!actions.openThread && message.thread === undefined,
      closing(() => actions.openThread?.(seq)),
    ],
    [later("deleteForMe"), true, closing(hide)],
    [later("deleteForEveryone"), mayDelete || (isOwn && isAdmin), recall],
    [later("report"), !isOwn, () => onStep({ kind: "report", message })],
    [later("reportCaption"), !isOwn && !!caption, () => onStep({ kind: "report", message: caption ?? message })],
    [contacts("block"), !isOwn && sender !== "" && !isBlocked, block],
    [contacts("unblock"), isBlocked, closing(() => actions.carry(client.roster.block(sender, false)))],
  ];
  return (
    <>
      <View style={styles.reactions}>
        {REACTIONS.map((reaction) => (
          <Button
            key={reaction}
            text={reaction}
            label={later("reactWith", { reaction })}
            onPress={closing(() =>
              actions.carry(
                client.changes.make(id, { kind: "react", seq, reaction, on: !ownReactions.includes(reaction) }),
              ),
            )}
          />
        ))}
      </View>
      {offered.map(([text, isOffered, choose]) => isOffered && <Button key={text} text={text} onPress={choose} />)}
    </>
  );
}

function Report({ conversation, message }: { conversation: string; message: Message }): ReactElement {
  const client = useChat();
  const [progress, setProgress] = useState<"asking" | "sending" | "sent">("asking");
  const [failure, setFailure] = useState("");

  const send = async (reason: ReportReason): Promise<void> => {
    setProgress("sending");
    try {
      await client.rest.ask("POST", "/reports", { conversation, seq: String(message.seq), reason });
      setProgress("sent");
    } catch (error) {
      setFailure(failureText(error));
      setProgress("asking");
    }
  };

  if (progress === "sent") {
    return (
      <Label role="status" style={styles.note}>
        {contacts("reported")}
      </Label>
    );
  }
  return (
    <>
      <Label style={styles.note}>{contacts("reportReason")}</Label>
      {REASONS.map(([reason, key]) => (
        <Button
          key={reason}
          text={contacts(key)}
          isDisabled={progress === "sending"}
          onPress={() => void send(reason)}
        />
      ))}
      <Label color="faint" isSmall style={styles.note}>
        {contacts("reportHint")}
      </Label>
      <Failure text={failure} />
    </>
  );
}

const styles = StyleSheet.create({
  backdrop: { flex: 1, backgroundColor: "#00000066" },
  // The space below is for the bar of a phone without buttons.
  sheet: { paddingTop: 8, paddingBottom: 32 },
  reactions: { flexDirection: "row", justifyContent: "center", gap: 12 },
  note: { padding: 12, textAlign: "center" },
});
