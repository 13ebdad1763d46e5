namespace Waverless.Cluster.Messages;

/// <summary>
/// Kinds of messages and streams between nodes. The numbers are part of the protocol, and a number
/// is never used again for another kind.
/// </summary>
internal static class ClusterMessages
{
    /// <summary>Highest message number that is reserved for the membership protocol.</summary>
    public const ushort MembershipLast = 15;

    /// <summary>Membership: checks whether a node is alive.</summary>
    public const ushort Ping = 1;

    /// <summary>
    /// Membership: confirms that a pinged node is alive. Sent by the pinged node, or relayed by
    /// another node.
    /// </summary>
    public const ushort Ack = 2;

    /// <summary>Membership: asks the receiver to ping another node.</summary>
    public const ushort PingRequest = 3;

    /// <summary>
    /// Membership: reports that a node has not responded to a requested ping in time.
    /// </summary>
    public const ushort Nack = 4;

    /// <summary>Membership: carries updates about members, and needs no reply.</summary>
    public const ushort Gossip = 5;

    /// <summary>
    /// Membership: sends the sender's whole view of the cluster, and requests the receiver's view in
    /// return.
    /// </summary>
    public const ushort Exchange = 6;

    /// <summary>
    /// Membership: the reply to <see cref="Exchange"/>. Contains the sender's whole view of the cluster.
    /// </summary>
    public const ushort ExchangeReply = 7;

    // 8 to 15 are reserved for the membership protocol.

    /// <summary>Reads a key.</summary>
    public const ushort Get = 16;

    /// <summary>Reads a page of keys.</summary>
    public const ushort Scan = 17;

    /// <summary>Commits to a partition.</summary>
    public const ushort Commit = 18;

    /// <summary>Opens a stream of a partition's changes.</summary>
    public const ushort Watch = 19;

    /// <summary>Calls a function.</summary>
    public const ushort Call = 20;

    /// <summary>
    /// Opens a stream to call a function with a payload that is too large for one message.
    /// </summary>
    public const ushort LargeCall = 21;

    /// <summary>
    /// Reports which events of a cascade were created and completed. Sent to the node on which a
    /// caller waits for the cascade.
    /// </summary>
    public const ushort Cascade = 22;

    /// <summary>Opens a stream to fetch a result that was too large for one message.</summary>
    public const ushort FetchResult = 23;

    /// <summary>Opens a stream that forwards an HTTP request to an app's own server.</summary>
    public const ushort HttpExchange = 60;

    /// <summary>Opens a snapshot of a partition for several reads.</summary>
    public const ushort Snapshot = 24;

    /// <summary>Closes a snapshot.</summary>
    public const ushort SnapshotClose = 25;

    /// <summary>Requests a lock on a key.</summary>
    public const ushort Lock = 26;

    /// <summary>Renews the lease of a lock.</summary>
    public const ushort LockRenew = 27;

    /// <summary>Releases a lock.</summary>
    public const ushort LockRelease = 28;

    /// <summary>Lists the functions that wait for locks in the receiver's partitions.</summary>
    public const ushort LockWaits = 29;

    /// <summary>Runs an event of a partition that the sender owns.</summary>
    public const ushort RunEvent = 40;

    /// <summary>
    /// Asks for the outcome of a function that was started by an event and ran past its deadline.
    /// </summary>
    public const ushort EventOutcome = 41;

    /// <summary>Asks how many waiting events of the sender the receiver accepts.</summary>
    public const ushort EventRoom = 47;

    /// <summary>Asks the receiver to warm an app that a call chain will reach.</summary>
    public const ushort Warm = 48;

    /// <summary>Reads one of the management views that show the receiver's state.</summary>
    public const ushort View = 56;

    /// <summary>Lists, replays or drops dead letters of the receiver.</summary>
    public const ushort DeadLetters = 57;

    /// <summary>Checks the connection between two nodes that share a database.</summary>
    public const ushort Reach = 58;

    /// <summary>Message without a body that makes a node read the owners from the shared database.</summary>
    public const ushort ShardsReleased = 59;

    /// <summary>Request that applies a changed page of the flow rules.</summary>
    public const ushort Rules = 84;

    // 64 to 79 are reserved for moves of partitions.

    /// <summary>Asks the receiver to move shards to another node.</summary>
    public const ushort Move = 64;

    /// <summary>Starts to send shards to the receiver.</summary>
    public const ushort ImportBegin = 65;

    /// <summary>Contains records of a partition that moves to the receiver.</summary>
    public const ushort ImportChunk = 66;

    /// <summary>Completes the transfer of shards.</summary>
    public const ushort ImportFinish = 67;

    /// <summary>Cancels the transfer of shards.</summary>
    public const ushort ImportAbort = 68;

    /// <summary>Reports the use of named limits, and asks for credit.</summary>
    public const ushort Credit = 80;

    /// <summary>Asks the receiver to report its use of named limits early.</summary>
    public const ushort CreditRecall = 81;

    /// <summary>Asks for the receiver's estimate of the credit ledger's time.</summary>
    public const ushort CreditTime = 82;

    /// <summary>Reports the sender's largest backlogs of fairness keys, and needs no reply.</summary>
    public const ushort Backlogs = 88;

    /// <summary>Asks for the size of an app's waiting events and timers on the receiver.</summary>
    public const ushort BacklogSize = 89;

    /// <summary>Commits to a partition in a database transaction of the sender.</summary>
    public const ushort TransactionCommit = 104;

    /// <summary>Asks the sender of a <see cref="TransactionCommit"/> to store the checked commit.</summary>
    public const ushort TransactionWrite = 105;

    /// <summary>Waits until the receiver has finished a <see cref="TransactionCommit"/>.</summary>
    public const ushort TransactionWait = 106;

    /// <summary>Waits until the ordered messages of a commit have reached their partitions.</summary>
    public const ushort DeliveryWait = 112;

    /// <summary>Asks whether the receiver stores events of an app.</summary>
    public const ushort HasEvents = 120;

    /// <summary>Asks for the unfinished work of an app that a deployment drains.</summary>
    public const ushort FindWork = 125;

    /// <summary>Reads a page of a share from the receiver's scratch files.</summary>
    public const ushort ReadShare = 122;

    /// <summary>Deletes the receiver's scratch files of a split run that has ended.</summary>
    public const ushort DeleteShares = 123;

    /// <summary>Asks for a new certificate for the sender.</summary>
    public const ushort RenewCertificate = 128;
}
