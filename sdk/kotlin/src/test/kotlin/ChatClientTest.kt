// What the conformance scenarios do not reach. Takes the URL of a node on which ada and bob have accounts.

package stoa.chat.test

import java.io.IOException
import java.util.concurrent.ConcurrentHashMap
import java.util.concurrent.atomic.AtomicInteger
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.async
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.flow.filterIsInstance
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.toList
import stoa.chat.*

private val CHAT = privateConversation("bob", "ada")

/** It has no dispatcher, so it would go on in the client's thread if that resumed it, and `close` would hang. */
suspend fun main(args: Array<String>) {
    val (url, folder) = args
    val ada = Options(folder, url, "ada")

    loginIsKeptInTheStorageOfTheApplication(ada)
    tokenProviderThatThrowsIsCalledAgain(ada)
    errorsNameTheirCause(ada)
    eventsArriveAndFlowsEndWithTheClient(ada, ada.copy(user = "bob"))
}

private class Keystore : LoginStorage {
    val tokens = ConcurrentHashMap<String, String>()

    override suspend fun load(user: String): String? = tokens[user]

    override suspend fun save(user: String, token: String?) {
        if (token == null) tokens.remove(user) else tokens[user] = token
    }
}

private suspend fun logIn(options: Options, storage: LoginStorage? = null): ChatClient {
    val client = ChatClient.open(options, Login.Password("password of ${options.user}", storage))
    client.status().first { it.synced }
    return client
}

private inline fun <reified E : ChatException> assertThrows(action: () -> Unit): E {
    val thrown = runCatching(action).exceptionOrNull()
    check(thrown is E) { "expected ${E::class.simpleName}, got $thrown" }
    return thrown
}

private suspend fun loginIsKeptInTheStorageOfTheApplication(ada: Options) {
    val keystore = Keystore()
    logIn(ada, keystore).use { check(keystore.tokens.containsKey("ada")) }
    assertThrows<ChatException.Ended> { ChatClient.open(ada, Login.Stored()) }

    ChatClient.open(ada, Login.Stored(keystore)).use { it.logOut() }
    check(keystore.tokens.isEmpty())
}

private suspend fun tokenProviderThatThrowsIsCalledAgain(ada: Options) {
    val calls = AtomicInteger()
    val tokens = TokenProvider { if (calls.incrementAndGet() == 1) throw IOException("down") else null }

    ChatClient.open(ada, Login.Backend(tokens)).use { client ->
        client.status().first { it.connection == Connection.Ended(EndReason.LOGGED_OUT) }
    }
    check(calls.get() == 2)
}

private suspend fun errorsNameTheirCause(ada: Options) {
    val refusal = assertThrows<ChatException.Refused> { ChatClient.open(ada, Login.Password("wrong")) }
    check(refusal.failure.name == "PasswordWrong")

    logIn(ada).use { client ->
        check(assertThrows<ChatException.Invalid> { client.timeline("bob") }.field == "conversation")

        val timeline = client.timeline(CHAT)
        timeline.close()
        assertThrows<ChatException.Closed> { timeline.loadMore() }
    }
}

private suspend fun eventsArriveAndFlowsEndWithTheClient(ada: Options, bob: Options) = coroutineScope {
    val client = logIn(ada)
    val statuses = async(start = CoroutineStart.UNDISPATCHED) { client.status().toList() }
    val received = async(start = CoroutineStart.UNDISPATCHED) {
        client.events().filterIsInstance<Event.MessageReceived>().first()
    }

    val greeting = Content.Text("hi 👋")
    logIn(bob).use { it.waitUntilSent(it.send(CHAT, greeting, SendOptions(noPush = true))) }
    check(received.await().message.content == greeting)

    client.close()
    check(statuses.await().first().synced)
    assertThrows<ChatException.Closed> { client.sendText(CHAT, "too late") }
}
