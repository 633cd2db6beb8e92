import java.io.File
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.stateIn
import stoa.chat.*

/** An open client and its screens. */
class App private constructor(
    val client: ChatClient,
    val status: StateFlow<Status>,
    val conversations: PagedList<ConversationList>,
    val contacts: StateFlow<Contacts>,
    val scheduled: StateFlow<List<ScheduledMessage>>,
) {
    val timelines = mutableMapOf<Pair<String, ULong?>, PagedList<Timeline>>()
    var threads: PagedList<ThreadList>? = null
    var presence: StateFlow<List<Presence>>? = null
    val liveChats = mutableMapOf<String, StateFlow<LiveChat>>()

    companion object {
        suspend fun show(client: ChatClient, rows: UInt, waitForRows: Boolean): App {
            val conversations = client.conversations(rows)
            if (waitForRows) conversations.state.first { it.conversations.size == rows.toInt() }

            val status = client.status().shown()
            return App(client, status, conversations, client.contacts().shown(), client.scheduled().shown())
        }
    }

    suspend fun run(command: Command): Json {
        val timeline = { command.conversation to command.thread }

        when (command.name) {
            "state" -> return state(this)
            "suspend" -> client.suspend()
            "resume" -> client.resume()
            "networkChanged" -> client.networkChanged()
            "watch" -> timelines.getOrPut(timeline()) { client.timeline(command.conversation, command.thread) }
            "unwatch" -> timelines.remove(timeline())?.close()
            "older" -> timelines.getValue(timeline()).loadMore()
            "watchThreads" -> {
                threads?.close()
                threads = client.threads(command.conversation)
            }
            "watchPresence" -> presence = client.presence(command.texts("users")).shown()
            "joinLive" -> liveChats[command.text("room")] = client.liveChat(command.text("room")).shown()
            "fetchFile" -> {
                val messages = timelines.getValue(timeline()).state.value.messages
                val file = attachment(messages.first { it.seq == command.number("seq") }.content)
                File(client.download(checkNotNull(file).url)).copyTo(File(command.text("path")), overwrite = true)
            }
            else -> return command.actOnMessages()
        }
        return emptyMap()
    }

    private suspend fun Command.actOnMessages(): Json {
        when (name) {
            "send" -> {
                val id = client.sendText(conversation, text("text"), numberOrNull("replyTo"), thread, texts("mentions"))
                if (flag("waitForSent")) client.waitUntilSent(id)
                return mapOf("cmid" to id)
            }
            "sendFile" -> return mapOf("cmid" to client.sendFile(conversation, text("path"), text("name")))
            "resend" -> client.resend(text("cmid"))
            "discard" -> client.discard(text("cmid"))
            "search" -> {
                val found = client.search(text("words"), textOrNull("conversation"))
                val places = found.map { mapOf("conversation" to it.conversation, "seq" to it.seq?.toLong()) }
                return mapOf("found" to places)
            }
            "edit" -> client.edit(conversation, number("seq"), Content.Text(text("text")))
            "recall" -> client.recall(conversation, number("seq"))
            "hide" -> client.hide(conversation, number("seq"))
            "react" -> client.react(conversation, number("seq"), text("reaction"), on = !flag("remove"))
            "markRead" -> client.markRead(conversation, thread)
            "pin" -> client.changeSettings(conversation, SettingsChange(pinned = flag("on")))
            "mute" -> {
                val mute = if (flag("on")) Mute.Forever else Mute.Off
                client.changeSettings(conversation, SettingsChange(mute = mute))
            }
            "draft" -> client.setDraft(conversation, text("text"))
            "schedule" -> {
                val id = client.schedule(conversation, Content.Text(text("text")), number("at"))
                return mapOf("cmid" to id)
            }
            "cancelScheduled" -> client.cancelScheduled(text("cmid"))
            "sendLive" -> client.sendLive(text("room"), Content.Text(text("text")))
            else -> return actOnAccount()
        }
        return emptyMap()
    }

    private suspend fun Command.actOnAccount(): Json {
        when (name) {
            "createGroup" -> {
                val group = client.createGroup(GroupKind.PRIVATE, text("name"), texts("members"))
                return mapOf("conversation" to group.conversation)
            }
            "requestFriend" -> client.requestFriend(text("user"))
            "answerFriend" -> client.answerFriend(text("user"), flag("accept"))
            "setPresence" -> client.setPresence(PresenceStatus.valueOf(text("status").uppercase()))
            "setPushToken" -> {
                val token = text("token")
                client.setPushTarget(if (text("provider") == "apns") PushTarget.Apns(token) else PushTarget.Fcm(token))
            }
            else -> throw IllegalArgumentException("unknown command: $name")
        }
        return emptyMap()
    }
}

/** The latest value of a flow, until the client closes. */
private suspend fun <T> Flow<T>.shown(): StateFlow<T> = stateIn(CoroutineScope(SupervisorJob() + Dispatchers.Default))
