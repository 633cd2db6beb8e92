// The conformance adapter of the Kotlin client. ../../README.md describes its commands.

import com.google.gson.Gson
import com.google.gson.JsonObject
import com.google.gson.JsonParser
import kotlin.concurrent.thread
import kotlin.system.exitProcess
import kotlin.time.DurationUnit
import kotlin.time.TimeSource
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.channels.trySendBlocking
import kotlinx.coroutines.runBlocking
import stoa.chat.ChatClient
import stoa.chat.Login
import stoa.chat.Options
import stoa.chat.TokenProvider

typealias Json = Map<String, Any?>

/** A line of the runner. */
class Command(private val json: JsonObject) {
    val name: String get() = text("do")
    val conversation: String get() = text("conversation")
    val thread: ULong? get() = numberOrNull("thread")

    fun textOrNull(field: String): String? = json[field]?.asString
    fun numberOrNull(field: String): ULong? = json[field]?.asLong?.toULong()
    fun text(field: String): String = requireNotNull(textOrNull(field)) { "$field is missing" }
    fun number(field: String): ULong = requireNotNull(numberOrNull(field)) { "$field is missing" }
    fun flag(field: String): Boolean = json[field]?.asBoolean ?: false
    fun texts(field: String): List<String> = json.getAsJsonArray(field)?.map { it.asString }.orEmpty()
}

private val gson = Gson()
private val output = System.out.writer()
private val tokens = Channel<String>(Channel.BUFFERED)
private var app: App? = null

fun main() {
    val commands = Channel<Command>()
    thread {
        for (line in System.`in`.bufferedReader().lineSequence()) {
            val received = Command(JsonParser.parseString(line).asJsonObject)
            val isCommand = received.textOrNull("do") != null
            if (isCommand) commands.trySendBlocking(received) else tokens.trySendBlocking(received.text("token"))
        }
        commands.close()
    }

    runBlocking { for (command in commands) respond(command) }
    close()
    exitProcess(0)
}

private suspend fun respond(command: Command) {
    val started = TimeSource.Monotonic.markNow()
    val response = try {
        "ok" to run(command)
    } catch (error: Exception) {
        "error" to error.toString()
    }
    write(mapOf(response, "ms" to started.elapsedNow().toDouble(DurationUnit.MILLISECONDS)))
}

private suspend fun run(command: Command): Json {
    val opened = { checkNotNull(app) { "no client is open" } }
    when (command.name) {
        "open" -> open(command)
        "close" -> close()
        "logOut" -> {
            opened().client.logOut()
            close()
        }
        else -> return opened().run(command)
    }
    return emptyMap()
}

private suspend fun open(command: Command) {
    val login = when (command.text("login")) {
        "backend" -> Login.Backend(TokenProvider { askForToken() })
        "password" -> Login.Password(command.text("password"))
        else -> Login.Stored()
    }
    val options = Options(command.text("folder"), command.text("url"), command.text("user"), command.text("device"))

    app = App.show(ChatClient.open(options, login), command.number("rows").toUInt(), command.flag("waitForRows"))
}

private fun close() {
    app?.client?.close()
    app = null
}

private suspend fun askForToken(): String {
    write(mapOf("ask" to "token"))
    return tokens.receive()
}

private fun write(line: Json) = synchronized(output) {
    output.appendLine(gson.toJson(line))
    output.flush()
}
