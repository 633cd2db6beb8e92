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
    1 Calls AgentsKeepNoRoom "Agents and recorders alone do not keep a room open.";
    1 Chat LiveChatEndJob "The live chat of a room that has closed is ended by a job of the cluster.";
    1 Chat ImportRefusesUsedIds "An import refuses the id of a deleted account or a dismissed group, and a message key with another use.";
    1 Chat ImportBackdates "Imported memberships and private conversations keep their original times.";
    1 Chat ImportMarksRead "Messages that are imported into a private conversation count as read.";
    1 Chat MuteOutlastsLeaving "A member's mute stays in force when the member leaves the group and joins again.";
    1 Chat UnreadSkipsRemoved "A message that is recalled, deleted or expired stops counting as unread.";

    2 Chat ChatFollowers "A change in chat reaches push, callbacks and files within its own transaction.";

    4 Calls DataBlobs "Participants can store data blobs.";
    4 Calls CallHistory "The cluster keeps a history of calls.";
    4 Calls Whiteboards "Rooms have whiteboards.";
    4 Calls MemberRows "Each participant is stored in a row of its own, so a change does not rewrite the whole room.";
    4 Calls AbortedWebhook "A participant that leaves before its media has connected causes `participant_connection_aborted`.";
    4 Calls RoomSizeLimit "The data of a room's participants has a limit in bytes.";
    4 Calls AutoEgress "A room can start egresses by itself.";
    4 Live SealedStreamKeys "The stream keys of ingresses and of egress targets are stored encrypted.";
    4 Live IngressEndsInOldRoom "When an update ends the broadcast of an ingress, the webhook names the old room and identity.";
    4 Chat FilesHeldAnywhere "Avatars, custom messages and scheduled messages keep the files that they name from expiring.";
    4 Chat SignedTokensEnd "Revoking an account's sessions also ends the tokens that a back end has signed for it.";
    4 Chat PeerSync "A chat client's sync reports the read cursors and the profiles of other users.";
    4 Chat ResyncAfterRestore "Restoring a backup makes chat devices sync from the start.";
    4 Chat MergedReactions "Reactions that look the same are counted as one.";
    4 Chat Threads "Messages can have threads of replies.";
    4 Chat GroupLinks "Groups have invitation links.";
    4 Storage LostFiles "A stored file without any intact copy is listed as lost.";
    4 Cluster MoreJobs "A cluster holds up to 65,536 jobs of a kind instead of 4,096.";
    4 Access RevocationLimits "A revocation of tokens beyond the limits is refused, and displaces no other revocation.";

    5 Calls MeetingQuotas "A room and its breakout rooms share their quotas, such as those of agents, boards and data blobs.";
    5 Calls BreakoutsEndForGood "Closing breakout rooms empties them and ends all that runs in them, and they cannot be entered again.";
    5 Calls BreakoutsStayOpen "An empty breakout room stays open while its meeting goes on.";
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
    5 Telephone Telephone "Telephones can call into rooms, and be dialled from them, over SIP trunks.";
    5 Live IngressSizeLimit "The data of a cluster's ingresses has a limit in bytes.";
    5 Live IngressFollowsMove "An ingress keeps track of its participant when that is moved to another room.";
    5 Live UrlEndsWithRoom "An ingress that plays a URL ends when its room closes or its participant is removed.";
    5 Live IngressSessions "An ingress reports its room's sid and the times of its latest broadcast.";
    5 Chat ModeratedFilesGo "When a moderator removes a message, its sender's files that nothing else holds are deleted at once.";
    5 Chat ActingAsUser "A back end that writes in a user's name has that user's limits.";
    5 Chat Channels "Communities have channels.";
    5 Chat ResumedGroupImport "A repeated import of an unused group adds the members that the earlier import could not.";
    5 Chat NoOrphanedMutes "A mute that no member could lift ends: that of a new owner, and that of a group left without an owner.";
    5 Chat BanAfterLeaving "A removal from a group with a ban also bans a user who has left already.";
    5 Chat ActiveSuccessor "A group is transferred only to an active account, and a deleted owner's successor is chosen from all members.";
    5 Chat Erasure "A person's data can be erased.";
    5 Chat LastingLiveBans "A live chat keeps its mutes and bans while it is empty.";
    5 Chat SendReadsSeen "Sending a message marks as read only the messages that its sender had seen.";
    5 Chat BareTombstones "A removed message loses its mentions, its custom data and the time of its last edit.";
    5 Chat MuteCoversAllWords "A mute covers every request that shows a member's words to the group, such as an edit.";
    5 Chat FriendGroupsFromOne "New friend groups are numbered from 1.";
    5 Chat RequestGuards "A repeated chat request takes effect once, and a late one does not touch newer messages.";
    5 Chat ScheduledOnce "A scheduled message that has been sent cannot be changed or scheduled again.";
    5 Chat ThreadsDropRemoved "A reply that is deleted or expires leaves its thread.";
    5 Chat ChatCallRights "A user who loses access to a conversation is removed from its call.";
    5 Chat GroupLinkRights "A group's link ends with its maker's right to invite, and with a ban if a former member may know it.";
    5 Chat ReportEvidence "A report keeps a message's earlier forms, and a message can be reported after its sender has recalled it.";
    5 Notify RestoreSkipsEventIds "After a restore, callbacks do not reuse the ids of events that were sent after the backup.";
    5 Cluster BackupChecksum "Backups and snapshots carry the checksum of their rows.";
    5 Cluster ClusterId "The cluster has an id, with which it marks its buckets, folders and backups.";
    5 Access Standings "A meeting remembers who was in it or was removed, and a token ends with the link or right that gave it.";
    5 Access SetupLink "A cluster that never had an operator offers a link that makes the first one.";
    5 Access OperatorLinksEnd "An operator's invite links end when the operator is removed, disabled or demoted.";
    5 Access Usage "The cluster counts usage.";

    6 Storage PathClaims "Egresses and exports claim their paths in buckets and folders, and a path that is taken gets a suffix.";
    6 Live ReusedStreamNames "A back end can give the stream name of an ended egress to another room at once.";
    6 Library Publications "An asset can wait for its tasks before viewers get it, and a new upload can replace its video.";
    6 Cluster Lineage "The rows list each leadership with a digest of its commands, by which nodes tell two histories apart.";
    6 Cluster TimeReset "An operator can set the cluster's time back after a wrong clock has moved it.";
    6 Access StoredKeys "The cluster stores API keys, applications, and the seeds of what it signs.";
    6 Access ApplicationStates "An application can be suspended, and deleted with its data. Its prefix is then never free again.";
    6 Access UploadReservations "An upload counts against its application's `stored_bytes` from its beginning.";
    6 Access Endings "What an API key, an operator or a host has set up for others ends when they lose their rights.";
    6 Calls BoardDocuments "A whiteboard presents documents, and its guests get only the pages that a host has shown.";
    6 Calls VerifiedNames "A signed-in user enters a meeting under the name of the account, which is marked as verified.";
    6 Calls ScreenedArrivals "Nobody is moved or forwarded into a meeting that keeps them out, and a moved telephone arrives restricted.";
    6 Calls DeletionEndsRecording "Deleting an open room ends its egresses that have no audience.";
    6 Chat GroupOwnerDecides "The owner of a group of any kind can appoint administrators, dismiss it, and decide whether its members may edit it.";
    6 Chat GroupSlowMode "Groups, communities and channels can have a slow mode.";
    6 Chat GroupReports "A group's administrators review its reports, and a removal for a report in a channel covers the community.";
    6 Chat WholeRemoval "Removing a user's messages also removes their requests, scheduled messages and advertising groups.";
    6 Chat MoreChannels "A community can have 500 channels instead of 50.";
    6 Chat CommunityInChannels "Renaming a community updates its channels, and muting it stops their calls' ringing and their SMS.";
    6 Chat MemberIndex "The members of a large group are indexed by name.";
    6 Chat BanRemoves "Banning a member removes the member from the group.";
    6 Chat RosterImport "A list of accounts and their groups is imported whole or not at all.";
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
    7 Chat RightsVersion "A group notes each right that is taken from a member beyond its dismissal, so that a restore knows whether it can come back as it was.";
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
