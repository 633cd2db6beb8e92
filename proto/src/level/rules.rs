//! The table of rules: the commands, rows and behaviour that depend on the feature level.
//!
//! A line has the level, the part of the product, the rule's name, and a sentence about it. A new
//! rule gets the level that is not released yet. Rules are not stored, so names and order may
//! change. The level of a released rule may not, because old logs are replayed by it.
//!
//! Rules above [`Level::FLOOR`] hold back what the previous release could not apply, and
//! docs/reference/levels.md lists them for operators. A rule of the floor or below stays only while
//! the replay of old logs, or the restore of old backups, asks for it.

use super::Level;

macro_rules! rules {
    ($($level:literal $part:ident $name:ident $text:literal;)*) => {
        /// A command, a kind of row or a behaviour that a cluster has from some [`Level`] on.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Rule {
            $(#[doc = $text] $name,)*
        }

        impl Rule {
            /// Every rule, with its part and its sentence.
            pub const TABLE: &[(Self, &str, &str)] = &[$((Self::$name, stringify!($part), $text),)*];

            /// The first level that has the rule.
            #[must_use]
            #[inline]
            pub const fn level(self) -> Level {
                Level(match self { $(Self::$name => $level,)* })
            }
        }
    };
}

rules! {
    1 Calls WebhookOutbox "Webhooks wait in the cluster's database, and are delivered at least once.";
    1 Calls Migration "A participant's session can migrate to another node, and a node that drains hands its sessions over.";
    1 Calls RoomTransactions "Changes to rooms that belong together, such as the two halves of a move, are one transaction.";
    1 Calls Notes "Notes can be pinned in a call.";
    1 Calls AgentsKeepNoRoom "Agents and recorders alone do not keep a room open.";
    1 Chat LiveChatEndJob "The live chat of a room that has closed is ended by a job of the cluster.";
    1 Chat ImportRefusesUsedIds "An import refuses the id of a deleted account or a dismissed group, and a message key with another use.";
    1 Chat ImportBackdates "Imported memberships and private conversations keep their original times.";
    1 Chat ImportMarksRead "Messages that are imported into a private conversation count as read.";
    1 Chat MuteOutlastsLeaving "A member's mute stays in force when the member leaves the group and joins again.";
    1 Chat UnreadSkipsRemoved "A message that is recalled, deleted or expired stops counting as unread.";
    1 Chat ListCursorTime "The cursor of a list of conversations carries the time of the list's latest activity.";
    1 Cluster Jobs "Background work, such as pulls and recordings, is kept as jobs of the cluster and outlasts its node.";
    1 Cluster Certificates "The cluster stores TLS certificates for all its nodes.";
    1 Cluster JoinTokens "Nodes can join the cluster with a token.";
    1 Access TokenRevocation "Removing a participant revokes its tokens.";

    2 Chat ChatFollowers "A change in chat reaches push, callbacks and files within its own transaction.";
    2 Chat Files "Chat users can upload files.";
    2 Notify Push "Users who are offline get push notifications.";
    2 Notify Callbacks "A back end gets callbacks about chat.";
    2 Notify Sms "Messages and verification codes can be sent by SMS.";

    3 Library Library "The media library keeps assets, and finished recordings become assets.";
    3 Library Tasks "Tasks process media files.";
    3 Library LiveTasks "Tasks process live streams.";
    3 Library PageRecordings "Web pages can be recorded.";
    3 Storage Blobs "The cluster has a store for files, and knows where their copies are.";

    4 Calls Agents "Agent workers can register, and agents are dispatched to rooms.";
    4 Calls DataBlobs "Participants can store data blobs.";
    4 Calls DataTracks "Participants can publish data tracks.";
    4 Calls Forwarding "A participant can be forwarded into another room.";
    4 Calls PlayoutDelay "A room can have a playout delay.";
    4 Calls PacketTrailers "Tracks announce their packet trailers, and subscribers can receive them.";
    4 Calls H265 "Calls can carry H.265 video.";
    4 Calls BackupCodecs "A track changes to its backup codec when a subscriber lacks the first codec.";
    4 Calls CallHistory "The cluster keeps a history of calls.";
    4 Calls Admissions "A room can have a lock, a waiting room and breakout rooms.";
    4 Calls Whiteboards "Rooms have whiteboards.";
    4 Calls MemberRows "Each participant is stored in a row of its own, so a change does not rewrite the whole room.";
    4 Calls AbortedWebhook "A participant that leaves before its media has connected causes `participant_connection_aborted`.";
    4 Calls RoomSizeLimit "The data of a room's participants has a limit in bytes.";
    4 Calls AutoEgress "A room can start egresses by itself.";
    4 Calls EgressExports "An egress can record one participant or track, and have other file formats, audio mixing and webhooks.";
    4 Calls RecordingGaps "The result of an egress says where its recording breaks off.";
    4 Live SealedStreamKeys "The stream keys of ingresses and of egress targets are stored encrypted.";
    4 Live UrlIngress "An ingress can play a URL.";
    4 Live IngressEndsInOldRoom "When an update ends the broadcast of an ingress, the webhook names the old room and identity.";
    4 Live StreamForwarding "A live stream can be forwarded to other servers.";
    4 Live MoreRemoteStreams "A node can pull more than 500 streams from the other nodes.";
    4 Live ViewerCounts "The viewers of a stream are counted over the whole cluster.";
    4 Live CoHosting "The hosts of two rooms can be linked, so that each appears in the other's room.";
    4 Live Mixes "Several live streams can be mixed into one.";
    4 Live StreamBans "Live streams can be disconnected and banned.";
    4 Live StreamDetails "A stream can have a title, a description, a start time and reminders.";
    4 Live LiveAnalysis "The task of a live stream can split it, find its highlights and review it.";
    4 Live StreamSessions "The cluster keeps the sessions of live streams.";
    4 Live AudienceTimelines "A stream's recording counts the likes and chat messages of the viewers on all nodes.";
    4 Live StreamFailover "A live stream can fail over to a backup source.";
    4 Chat FilesHeldAnywhere "Avatars, custom messages and scheduled messages keep the files that they name from expiring.";
    4 Chat SignedTokensEnd "Revoking an account's sessions also ends the tokens that a back end has signed for it.";
    4 Chat PeerSync "A chat client's sync reports the read cursors and the profiles of other users.";
    4 Chat ResyncAfterRestore "Restoring a backup makes chat devices sync from the start.";
    4 Chat MergedReactions "Reactions that look the same are counted as one.";
    4 Chat Threads "Messages can have threads of replies.";
    4 Chat ScheduledMessages "Messages can be scheduled for a later time.";
    4 Chat BulkReceipts "The delivery receipts of several conversations take one log entry.";
    4 Chat SearchIndex "A search of all conversations uses the search index.";
    4 Chat PasswordImport "Accounts can be imported with their password hashes.";
    4 Chat ChatCalls "Conversations have calls.";
    4 Chat GroupLinks "Groups have invitation links.";
    4 Chat MessageReports "Users can report messages to the moderators.";
    4 Notify VoiceMessages "Messages and verification codes can be read out in a telephone call.";
    4 Notify CanonicalNumbers "A new account's phone number is stored in its canonical spelling.";
    4 Library ExtendedSteps "Tasks can split, review, find highlights, read text in video, denoise, upscale and normalise loudness.";
    4 Library AssetReviews "Assets can be reviewed, and held until their review.";
    4 Storage LostFiles "A stored file without any intact copy is listed as lost.";
    4 Storage StoredRecordings "Recordings are in the store, which copies them to other nodes and into backups.";
    4 Cluster MoreJobs "A cluster holds up to 65,536 jobs of a kind instead of 4,096.";
    4 Cluster Standbys "A node can join as a learner or a standby, and a voter can lose its vote.";
    4 Cluster AddressChecks "The status of the cluster warns while a node's new address is being checked.";
    4 Access RevocationLimits "A revocation of tokens beyond the limits is refused, and displaces no other revocation.";
    4 Access AuditLog "The cluster keeps an audit log.";
    4 Access Operators "Operators sign in to the console with their own accounts.";

    5 Calls DeleteClosedRoom "Deleting a room that has closed by itself ends its lock, admissions and live chat.";
    5 Calls UserQuotas "A user has quotas of egresses and ingresses, which concurrent requests cannot exceed.";
    5 Calls MeetingQuotas "A room and its breakout rooms share their quotas, such as those of agents, boards and data blobs.";
    5 Calls BreakoutsEndForGood "Closing breakout rooms empties them and ends all that runs in them, and they cannot be entered again.";
    5 Calls BreakoutsStayOpen "An empty breakout room stays open while its meeting goes on.";
    5 Calls HostTools "Meetings have co-hosts and rules; breakout rooms a timer, a message to all, calls for help and a way back.";
    5 Calls OwnedRooms "Accounts can own rooms.";
    5 Calls TrackedMoves "A moved participant arrives with its latest changes, and is not taken for a newcomer.";
    5 Calls SpentDispatchesYield "When a room has too many dispatches of agents, the oldest that are spent give way.";
    5 Calls AgentsRejoin "An agent that comes back soon after leaving still belongs to its job.";
    5 Calls AgentWebhookFields "The webhooks of an agent's job have `namespace` and `updatedAt`.";
    5 Calls HistoryShares "When the history of calls is full, a meeting or identity with over a tenth of it loses its sessions first.";
    5 Calls HashedPathNames "A name in an egress's file path ends in a hash if it is too long, or looks like another identity.";
    5 Calls EgressWhenShown "Automatic egress records a hidden participant who becomes visible.";
    5 Calls RoomIdInPaths "Until level 6, automatic egress adds `{room_id}` to the paths of forwarded participants and breakout rooms.";
    5 Calls EgressRoomSid "An egress keeps the sid of the room in which it began.";
    5 Calls EgressInWebhooks "Webhooks have the present status of their egress, and say whether their room is being recorded.";
    5 Calls NumberedEgressFiles "An egress's file gets a number if its name is taken, also by a file that is only in S3.";
    5 Calls WebhooksSetAside "A webhook at which its receiver keeps failing is set aside, so that later webhooks arrive.";
    5 Calls MiniPrograms "Mini programs can join calls over RTMP.";
    5 Telephone Telephone "Telephones can call into rooms, and be dialled from them, over SIP trunks.";
    5 Live IngressEndsWithAccess "An ingress of a live stream ends when its maker may no longer play that stream.";
    5 Live IngressSizeLimit "The data of a cluster's ingresses has a limit in bytes.";
    5 Live IngressFollowsMove "An ingress keeps track of its participant when that is moved to another room.";
    5 Live UrlEndsWithRoom "An ingress that plays a URL ends when its room closes or its participant is removed.";
    5 Live IngressSessions "An ingress reports its room's sid and the times of its latest broadcast.";
    5 Live Posters "A stream can have a poster.";
    5 Live BansCoverRecordings "The ban of a stream can cover its recordings.";
    5 Live AutoRecordingJobs "A stream that is recorded automatically is listed among the running recordings.";
    5 Live SlowMode "The hosts of a live chat can turn on a slow mode.";
    5 Live BurnedInCaptions "Captions can be burned into the video of a live stream.";
    5 Chat ModeratedFilesGo "When a moderator removes a message, its sender's files that nothing else holds are deleted at once.";
    5 Chat ActingAsUser "A back end that writes in a user's name has that user's limits.";
    5 Chat Channels "Communities have channels.";
    5 Chat ResumedGroupImport "A repeated import of an unused group adds the members that the earlier import could not.";
    5 Chat HistoryImport "An import keeps edits, reactions, pins, threads and the places of refused messages, as one from Slack needs.";
    5 Chat NoOrphanedMutes "A mute that no member could lift ends: that of a new owner, and that of a group left without an owner.";
    5 Chat BanAfterLeaving "A removal from a group with a ban also bans a user who has left already.";
    5 Chat ActiveSuccessor "A group is transferred only to an active account, and a deleted owner's successor is chosen from all members.";
    5 Chat Erasure "A person's data can be erased.";
    5 Chat PersonExport "A person's data can be exported.";
    5 Chat LastingLiveBans "A live chat keeps its mutes and bans while it is empty.";
    5 Chat BannedGuestNames "A live chat lists muted and banned guests with their names.";
    5 Chat SendReadsSeen "Sending a message marks as read only the messages that its sender had seen.";
    5 Chat BareTombstones "A removed message loses its mentions, its custom data and the time of its last edit.";
    5 Chat MuteCoversAllWords "A mute covers every request that shows a member's words to the group, such as an edit.";
    5 Chat FriendGroupsFromOne "New friend groups are numbered from 1.";
    5 Chat RequestGuards "A repeated chat request takes effect once, and a late one does not touch newer messages.";
    5 Chat ScheduledOnce "A scheduled message that has been sent cannot be changed or scheduled again.";
    5 Chat ThreadsDropRemoved "A reply that is deleted or expires leaves its thread.";
    5 Chat PartialUpdates "Concurrent updates of different rules or profile fields do not undo each other.";
    5 Chat EditOptions "An edit can change the options of a message.";
    5 Chat ChatOidc "Chat users can log in by OpenID Connect.";
    5 Chat ChatCallRights "A user who loses access to a conversation is removed from its call.";
    5 Chat GroupLinkRights "A group's link ends with its maker's right to invite, and with a ban if a former member may know it.";
    5 Chat RedEnvelopes "Users can send red envelopes.";
    5 Chat Gifts "Live chats have gifts, and streams a `giftUrl`.";
    5 Chat ReportEvidence "A report keeps a message's earlier forms, and a message can be reported after its sender has recalled it.";
    5 Chat UserReports "Users can be reported, and a moderator can remove a reported user's messages.";
    5 Notify MoreCallbackKinds "Callbacks tell of reports, red envelopes, erasures, removals in bulk and failed scheduled messages.";
    5 Notify RestoreSkipsEventIds "After a restore, callbacks do not reuse the ids of events that were sent after the backup.";
    5 Library FolderVariables "An orchestration resolves `{inputFolder}` and `{outputFolder}` for each task, not when it is saved.";
    5 Library GlossaryAndPlay "Subtitles take the parameters `glossary` and `keepMusic`, and transcodes take `play`.";
    5 Library AssetFileEdits "The description of an asset's file can be changed.";
    5 Cluster BackupRecords "The cluster records its backups, and reports the age of the last one.";
    5 Cluster BackupChecksum "Backups and snapshots carry the checksum of their rows.";
    5 Cluster NodeRecovery "A node with lost or damaged data recovers it from the other voters.";
    5 Cluster ClusterId "The cluster has an id, with which it marks its buckets, folders and backups.";
    5 Cluster Introductions "Nodes introduce themselves when they connect, and refuse clones and nodes of other clusters.";
    5 Access Standings "A meeting remembers who was in it or was removed, and a token ends with the link or right that gave it.";
    5 Access MeetingWideRemoval "A removal finds a participant in any room of the meeting, and ends its tokens for all of them.";
    5 Access FairAuditLog "A full audit log first drops the entries of the caller that has the most.";
    5 Access ProviderClaims "An operator's groups from single sign-on are stored, and its role falls when they stop giving that role.";
    5 Access SetupLink "A cluster that never had an operator offers a link that makes the first one.";
    5 Access OperatorLinksEnd "An operator's invite links end when the operator is removed, disabled or demoted.";
    5 Access Applications "API keys can belong to applications, which have their own names and limits.";
    5 Access Usage "The cluster counts usage.";

    6 Storage PathClaims "Egresses and exports claim their paths in buckets and folders, and a path that is taken gets a suffix.";
    6 Live StreamInputs "An egress and a rerun of assets can be inputs of a stream, beside its encoders.";
    6 Live ReusedStreamNames "A back end can give the stream name of an ended egress to another room at once.";
    6 Live SessionApps "The session of a live stream keeps the application name under which it was published.";
    6 Live TencentTasks "Tencent's actions for recording and pulling keep their tasks in the cluster.";
    6 Library ObjectDetectors "Steps can hide number plates, and keep the parts of a video that show people.";
    6 Library Publications "An asset can wait for its tasks before viewers get it, and a new upload can replace its video.";
    6 Library SignedUploads "A back end can sign an upload, whose URL then needs no token.";
    6 Library EventQueue "Tencent's `PullEvents` leases a library's events until they are confirmed.";
    6 Library ViewerRevocations "A playback URL can name its viewer, all of whose URLs can be revoked.";
    6 Library GlossaryTemplates "A glossary can be a template, which other glossaries name.";
    6 Storage ReplacedCopies "The copies of a node that has been replaced count as gone at once.";
    6 Library Translations "Tasks can have the step `translate`, and outdated results can be made again.";
    6 Cluster Lineage "The rows list each leadership with a digest of its commands, by which nodes tell two histories apart.";
    6 Cluster TimeReset "An operator can set the cluster's time back after a wrong clock has moved it.";
    6 Cluster BackupLocations "The cluster remembers each location of its backups, and refuses one that has turned up empty.";
    6 Access StoredKeys "The cluster stores API keys, applications, and the seeds of what it signs.";
    6 Access ApplicationStates "An application can be suspended, and deleted with its data. Its prefix is then never free again.";
    6 Access UploadReservations "An upload counts against its application's `stored_bytes` from its beginning.";
    6 Access PlaybackLimit "An application can have the limit `played_bytes_a_month`.";
    6 Access Endings "What an API key, an operator or a host has set up for others ends when they lose their rights.";
    6 Library Dubbing "Tasks can speak subtitles into an audio track, and transcodes can take an asset's tracks by language.";
    6 Calls BoardDocuments "A whiteboard presents documents, and its guests get only the pages that a host has shown.";
    6 Calls VerifiedNames "A signed-in user enters a meeting under the name of the account, which is marked as verified.";
    6 Calls Polls "The hosts of a meeting can hold polls.";
    6 Calls DispatchRuleEgress "A dispatch rule of the telephone can start egresses in its rooms.";
    6 Calls SimulcastCodecs "A track can be sent in its first codec and in its backup codec at once.";
    6 Calls GivenNames "A host can rename a participant, who keeps that name until the meeting ends.";
    6 Calls ScreenedArrivals "Nobody is moved or forwarded into a meeting that keeps them out, and a moved telephone arrives restricted.";
    6 Calls DeletionEndsRecording "Deleting an open room ends its egresses that have no audience.";
    6 Calls RecordingLinks "The owner of a recording can hand it out by a link.";
    6 Live OwnedStreams "Accounts can own streams.";
    6 Live LivePins "A live chat can have a pinned message.";
    6 Calls OwnerTransfer "An owned room or stream can be transferred to another account.";
    6 Chat GroupOwnerDecides "The owner of a group of any kind can appoint administrators, dismiss it, and decide whether its members may edit it.";
    6 Chat Attachments "A text message can have several files.";
    6 Chat GroupSlowMode "Groups, communities and channels can have a slow mode.";
    6 Chat GroupReports "A group's administrators review its reports, and a removal for a report in a channel covers the community.";
    6 Chat WholeRemoval "Removing a user's messages also removes their requests, scheduled messages and advertising groups.";
    6 Chat MoreChannels "A community can have 500 channels instead of 50.";
    6 Chat ChannelImport "An import can make the channels of a community.";
    6 Chat CommunityInChannels "Renaming a community updates its channels, and muting it stops their calls' ringing and their SMS.";
    6 Chat Discovery "A community can be listed for all users of its application.";
    6 Chat MemberIndex "The members of a large group are indexed by name.";
    6 Chat BanRemoves "Banning a member removes the member from the group.";
    6 Chat RosterImport "A list of accounts and their groups is imported whole or not at all.";
    6 Chat OidcRechecks "The identity provider is asked again every hour, and its refusal ends a person's logins.";
    6 Chat BlockStopsTransfer "A user cannot transfer a group to somebody with whom there is a block.";
    6 Chat BlockedNotUnread "A message in a group does not count as unread for those who have blocked its sender.";
    7 Access RemovalWithdraws "An API key that has left the files of all nodes is suspended with all that it has made, and so is an application that has left them.";
    7 Calls VerifiedSessionsEnd "A call under a verified name ends with its account's tokens, also after a move into another meeting.";
    7 Access KeptSecrets "The cluster keeps each configured secret that has sealed its data, so changing one loses nothing.";
    7 Calls EgressEndsWithMeeting "Every egress ends when its room closes. An empty room stays open a minute longer for a broadcast, or after a node's failure.";
    7 Calls RepeatedForwarding "Automatic egress records each forwarding of a participant to a room, and not only the first.";
    7 Calls NumberForms "A meeting's removal, ban, mute or restriction of a telephone holds for the national and the international form of its number.";
    7 Chat HistoryFromJoinedAt "Without an open history, an imported member sees the messages from their `joinedAt` on.";
    7 Chat PrivateChannelsNotInherited "A community stays without an owner rather than open its private channels to an ordinary member.";
    7 Chat GiftsEndWithCall "The red envelopes of a call expire when its room closes, and its gift ranking is hidden from later members.";
    7 Chat FilesFollowMessages "A file that was sent opens only to the readers of its messages, and removing one of these ends its links and revises the others.";
    7 Chat BlocksReachDevices "A block, and its end, make devices fetch the read marks, reactions and thread counts that it changes.";
    7 Chat DisabledTakesNoMessages "A user's private message to a disabled account is refused.";
    7 Chat ChatEndsWithWaitingRoom "The live chat of a closed room ends when its waiting room is turned off.";
    7 Chat RightsVersion "A group notes each change of its members' rights beyond its dismissal, so that a restore knows whether it can come back as it was.";
    7 Access UsageOutlastsDeletion "A deleted application's usage is kept.";
    7 Access LastAdminStays "Operators cannot remove, disable or demote the last admin, even by requests at the same time.";
    7 Chat OidcConfirmations "A person's logins end when the identity provider has failed to confirm them for 12 hours.";
    7 Library DeletionEndsTimeShift "Time shift leaves out a recording whose asset was deleted or has expired. A deletion also ends its downloads.";
    7 Storage BucketRetention "The retention of recordings and screenshots also deletes them from the bucket.";
    7 Library RetiredAssetIds "A reused idempotency key, session id or mirrored path does not give a new asset the id of a deleted one.";
    7 Library MarksStopReplacement "Marks that a video gets while its replacement waits for a review or a request stop that replacement.";
    7 Library AssetsShowStreams "An asset that a task makes of a stream, or of its recording, notes that stream, whose ban then covers it.";
    7 Storage CopiesFollowVoters "Unless their number is configured, files have enough copies to survive the failures that the voters survive.";
    7 Storage FullNodeUnready "A node whose disk is at its reserve turns unready while other nodes have room.";
    7 Cluster PinnedKeys "The cluster stores each member's public key, and its links refuse any other key for that member.";
}
