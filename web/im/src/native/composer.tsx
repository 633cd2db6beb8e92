// The field in which the user writes.

import type { Message, Options } from "@stoa/im";
import type { LocalFile } from "@stoa/im/device";
import { useChatValue } from "@stoa/im/react";
import { type ReactElement, useCallback, useEffect, useRef, useState } from "react";
import { StyleSheet, TextInput, View } from "react-native";
import { CHARS_MAX, common, failureText, lineText, t } from "./page.js";
import { Button, Failure, Label, useDeviceChat } from "./parts.js";
import { useTheme } from "./theme.js";

/** A text becomes the conversation's draft after this long without a key. */
const DRAFT_AFTER_MS = 1_000;

/** A file that the user has chosen. */
export interface PickedFile extends LocalFile {
  name: string;
}

/** What `Composer` takes. */
export interface ComposerProps {
  /** The conversation's id. */
  conversation: string;
  /** Sends into the thread of the message with this `seq`. */
  thread?: number;
  /** The message that the next one answers. */
  replyTo?: Message;
  /** Called when that reply is sent or given up. */
  onReplyEnd?: () => void;
  /** Opens a picker of your choice. Without it, there is no button for files. */
  pickFiles?: () => Promise<PickedFile[]>;
}

/** Sends text and files, also offline. It keeps a draft, and tells others that the user is typing. */
export function Composer(props: ComposerProps): ReactElement {
  return <OneComposer key={`${props.conversation} ${props.thread}`} {...props} />;
}

function OneComposer({ conversation: id, thread, replyTo, onReplyEnd, pickFiles }: ComposerProps): ReactElement {
  const client = useDeviceChat();
  const { colors } = useTheme();
  const [text, setText] = useDraft(id, thread);
  const [failure, setFailure] = useState("");
  const options: Options = { thread: thread?.toString(), replyTo: replyTo?.seq.toString() };
  const words = text.trim();
  const isTooLong = words.length > CHARS_MAX;
  // A closed client stores no message, so the text stays in the field.
  const hasEnded = useChatValue(["state"], () => client.state.kind === "ended");

  const carry = (work: Promise<unknown>): void => {
    setFailure("");
    work.catch((error) => setFailure(failureText(error)));
  };
  const send = (): void => {
    carry(client.queueContent(id, { text: { text: words } }, options));
    setText("");
    onReplyEnd?.();
  };
  const attach = async (): Promise<void> => {
    const files = (await pickFiles?.()) ?? [];
    for (const file of files) {
      const blob = await client.openFile(file);
      await client.queueFiles(id, "", [{ blob, name: file.name, voiceMs: 0 }], options);
    }
    if (files.length > 0) onReplyEnd?.();
  };
  const write = (next: string): void => {
    setText(next);
    if (next === "") client.channel(id).stopTyping();
    else client.channel(id).keystroke();
  };

  return (
    <View style={{ backgroundColor: colors.background }}>
      <Failure text={isTooLong ? t("tooLong", { length: words.length, max: CHARS_MAX }) : failure} />
      {replyTo !== undefined && <Replying message={replyTo} onEnd={() => onReplyEnd?.()} />}
      <View style={styles.bar}>
        {pickFiles !== undefined && (
          <Button text="+" label={t("attach")} isDisabled={hasEnded} onPress={() => carry(attach())} />
        )}
        <TextInput
          multiline
          aria-label={t("message")}
          placeholder={t("message")}
          placeholderTextColor={colors.faint}
          style={[styles.field, { color: colors.text, backgroundColor: colors.surface }]}
          value={text}
          onChangeText={write}
        />
        <Button text={t("send")} isDisabled={words === "" || isTooLong || hasEnded} onPress={send} />
      </View>
    </View>
  );
}

function Replying({ message, onEnd }: { message: Message; onEnd: () => void }): ReactElement {
  const client = useDeviceChat();
  const called = (user: string): string => client.name(user);
  return (
    <View style={styles.replying}>
      <Label color="faint" isSmall numberOfLines={1} style={styles.quoted}>
        {t("replyingTo", { name: called(message.sender), text: lineText(message, called) })}
      </Label>
      <Button text="×" label={common("cancel")} onPress={onEnd} />
    </View>
  );
}

/** The field's text, which follows the conversation's draft until the user changes it. A thread has no draft. */
function useDraft(id: string, thread: number | undefined): [string, (text: string) => void] {
  const client = useDeviceChat();
  const draft = useChatValue(["conversations"], () => (thread === undefined ? client.conversation(id).draft : ""));
  const [edited, setEdited] = useState<string>();
  const unsaved = useRef<string>(undefined);

  const save = useCallback((): void => {
    const text = unsaved.current;
    unsaved.current = undefined;
    if (text !== undefined && thread === undefined) client.settings.draft(id, text);
  }, [client, id, thread]);

  useEffect(() => save, [save]);
  // A client that is closed or suspended says so before it closes its store.
  useEffect(() => client.on("state", save), [client, save]);
  useEffect(() => {
    // An emptied field is saved at once, or a kill would bring a sent text back.
    const timer = setTimeout(save, edited === "" ? 0 : DRAFT_AFTER_MS);
    return () => clearTimeout(timer);
  }, [edited, save]);

  const write = (text: string): void => {
    unsaved.current = text;
    setEdited(text);
    if (client.state.kind === "ended") save();
  };
  return [edited ?? draft, write];
}

const styles = StyleSheet.create({
  bar: { flexDirection: "row", alignItems: "flex-end", padding: 6 },
  field: { flex: 1, minHeight: 44, maxHeight: 132, padding: 11, borderRadius: 14, fontSize: 16 },
  replying: { flexDirection: "row", alignItems: "center", paddingStart: 12, paddingEnd: 6 },
  quoted: { flex: 1 },
});
