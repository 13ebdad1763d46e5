using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;

namespace Waverless.Kv;

/// <summary>Delay, priority and keys of a message. Immutable.</summary>
public sealed record MessageOptions
{
    private readonly OptionalPriority _priority;

    /// <summary>Options that set no priority, delay or keys.</summary>
    public static MessageOptions Default { get; } = new();

    /// <summary>
    /// Minimum time between the commit and the run of the function. A delayed message starts a
    /// cascade of its own.
    /// </summary>
    /// <remarks>
    /// A delayed message never runs early by the clock of the node. It waits on disk, does not block its
    /// ordering key, and counts toward <c>DelayedMessagesMax</c> instead of the backlog. If it becomes due
    /// while the node is down, it runs after the start.
    /// </remarks>
    /// <value>Default: no delay. At most <see cref="MessageLimits.DelayMax"/>.</value>
    public TimeSpan Delay { get; init; }

    /// <summary>Priority among the ready messages of the function.</summary>
    /// <value>If it is not set, the priority of the sending function applies, or else normal.</value>
    public MessagePriority Priority
    {
        get => NamedPriority ?? MessagePriority.Normal;
        init => NamedPriority = value;
    }

    /// <summary>
    /// Key that prevents duplicates: a second message with the same key from the same app to the
    /// same function is dropped, or refused if its payload differs. The node keeps idempotency keys for
    /// 24 hours by default.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The key outlasts the retention while its work is delayed, paused, queued or waiting for a retry. After
    /// the retention, the key is free when the work has ended or is a dead letter. It is also free while an
    /// attempt runs, so that a function can schedule its next run with the same key. A message that starts a
    /// workflow ends with that start, so give the workflow an id.
    /// </para>
    /// <para>
    /// Only the retention protects debounced messages and work from before a repartitioning. The same can
    /// apply to an imported message from another partition or layout, and to a delayed message from another
    /// partition that becomes due behind a large backlog.
    /// </para>
    /// <para>
    /// Each partition key has its own idempotency keys. A message that inherits its partition key is
    /// therefore no duplicate of a message from a sender with another key.
    /// </para>
    /// </remarks>
    /// <value>1 to <see cref="MessageLimits.KeyBytesMax"/> bytes in UTF-8. Default: null.</value>
    public string? IdempotencyKey { get; init; }

    /// <summary>
    /// Messages of one function with the same ordering key run one after the other, in the order of
    /// their sends. Such a send returns when the partition of the function has stored the message. Messages
    /// without an ordering key run in parallel.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The order also covers jobs and debounced messages. The send of an atomic function has returned when
    /// its caller has the result, when the status of its job or workflow shows the end, or when the functions
    /// that its commit triggers start. The data of a commit can be read earlier.
    /// </para>
    /// <para>
    /// Messages with different partition keys have no order, but can wait for each other if they share an
    /// ordering key and their function has no <c>PartitionBy</c>.
    /// </para>
    /// </remarks>
    /// <value>1 to <see cref="MessageLimits.KeyBytesMax"/> bytes in UTF-8. Default: null.</value>
    public string? OrderingKey { get; init; }

    /// <summary>
    /// Merges the message with the waiting message that has the same debounce key. A debounced message starts
    /// a cascade of its own, and cannot have a <see cref="Delay"/> or an <see cref="OrderingKey"/>.
    /// </summary>
    /// <value>Default: null.</value>
    public Debounce? Debounce { get; init; }

    /// <summary>
    /// Selects the partition of the target app in which the function runs. For example, if the keys
    /// <c>cart_{}</c> are partitioned by their placeholder, the value <c>alice</c> selects the
    /// partition of <c>cart_alice</c>.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A batch of host code passes on the key of its data keys. A receiver that writes only unpartitioned
    /// keys inherits no key, and runs in partition 0. Messages without a key spread by their ordering key or
    /// idempotency key, if they have one.
    /// </para>
    /// <para>
    /// A typed input receives its key in a member that the JSON lacks. A function cannot pass 0 or
    /// <c>Guid.Empty</c> in place of its own key, unless this property names that key.
    /// </para>
    /// <para>
    /// In a <c>KvBatch</c> of host code, a payload without a valid key becomes a dead letter of the class
    /// <c>bad_payload</c>, also if it is the only message. A replay reads the key again. A corrected message
    /// can have the same idempotency key. An invalid or contradicting value of this property rejects the
    /// batch.
    /// </para>
    /// </remarks>
    /// <value>
    /// 1 to <see cref="MessageLimits.KeyBytesMax"/> bytes in UTF-8. Default: null. An app that declares
    /// partition keys then uses the key in the payload, or else the sender's key. Other apps use the
    /// ordering key, or partition 0 if there is no ordering key.
    /// </value>
    public string? PartitionKey { get; init; }

    /// <summary>
    /// Tenant or other group to which the work belongs. A function shares its run time fairly between keys,
    /// and limits and backlog quotas can apply per key. Everything that the work starts inherits the key.
    /// </summary>
    /// <remarks>
    /// <para>
    /// Keys with slow events start fewer of them, and events without a key count as one key. A key that
    /// begins to wait gets one of the next slots, however many events other keys have on disk, but it gets no
    /// credit for its idle time. Each node is fair among the events of its own partitions, and interrupts no
    /// running event. Events with the same ordering key run in commit order, even if their fairness keys or
    /// priorities differ, or one of these keys is paused.
    /// </para>
    /// <para>
    /// A batch contains one fairness key. Keys that come from partition keys can share a batch, unless the
    /// app has <c>[PartitionBy]</c> or the function has a named limit. A batch passes on a key or a priority
    /// only if all its events have that value. Otherwise, it passes on its partition key and normal priority.
    /// </para>
    /// <para>
    /// A workflow keeps the key of its start. An event that a function raises for the workflow waits under
    /// that function's key, unless that key is paused when the event is sent. The steps that follow have the
    /// workflow's key.
    /// </para>
    /// <para>
    /// The process SDKs can set the key of messages. WebAssembly guests can set the key of messages, jobs and
    /// workflows.
    /// </para>
    /// </remarks>
    /// <value>
    /// 1 to 255 bytes in UTF-8, without control characters. Default: null, which selects the key of the
    /// sending function, or else the partition key.
    /// </value>
    public string? FairnessKey { get; init; }

    /// <summary>Priority that the sender has set. Null to inherit the priority.</summary>
    internal MessagePriority? NamedPriority
    {
        get => _priority.Named;
        init => _priority = new(value);
    }

    /// <summary>
    /// Whether the payload is JSON. A function with a <c>string</c> parameter then gets a JSON string
    /// without its quotation marks.
    /// </summary>
    internal bool IsJson { get; init; }

    /// <summary>The value in the payload, until its types have been added for a script.</summary>
    internal TypedValue? Source { get; init; }

    /// <summary>The stream that follows or accompanies the payload. Null if there is none.</summary>
    internal PayloadContent? Content { get; init; }

    /// <summary>
    /// Due time in Unix milliseconds, which replaces the end of <see cref="Delay"/>. That delay is then a
    /// positive estimate. Zero if the delay decides.
    /// </summary>
    internal long DueMs { get; init; }

    /// <summary>Whether the message counts toward the limit of delayed messages.</summary>
    internal bool IsDeferred => Delay > TimeSpan.Zero || IsMerged;

    /// <summary>Whether the message replaces the waiting message with its key.</summary>
    internal bool IsMerged => Debounce is not null;

    /// <summary>Whether time passes before the message is due.</summary>
    internal bool HasDelay => Delay > TimeSpan.Zero || Debounce?.Quiet > TimeSpan.Zero;

    /// <summary>The key whose messages must meet in one partition. Null if there is none.</summary>
    internal string? GroupKey => OrderingKey ?? IdempotencyKey;

    /// <summary>Headers that are added to those of the sender. All following work inherits them.</summary>
    /// <value>At most 64 headers and 8 KiB. Names ignore case. Default: none.</value>
    /// <exception cref="ArgumentException">A header is invalid, or the headers exceed a limit.</exception>
    public IReadOnlyDictionary<string, string> Headers
    {
        get => Baggage.Headers;
        init => Baggage = Baggage.WithHeaders(value);
    }

    /// <summary>The values that replace those of the sender.</summary>
    internal Baggage Baggage { get; init; }

    /// <summary>Returns options for a JSON payload.</summary>
    internal static MessageOptions ForJson(MessageOptions? options, TypedValue? source = null) =>
        (options ?? Default) with
        {
            IsJson = true,
            Source = source,
        };

    /// <summary>Returns options with which a message replaces no message with another payload.</summary>
    internal MessageOptions OnlyFor(ReadOnlySpan<byte> payload) =>
        this with
        {
            Debounce = null,
            IdempotencyKey = IdempotencyKey is { } once
                ? $"{once}/{Convert.ToHexString(SHA256.HashData(payload))}"
                : null,
        };

    /// <summary>Returns valid options with their implied ordering key.</summary>
    /// <exception cref="ArgumentException">A key, the priority or the delay is invalid.</exception>
    internal static MessageOptions Checked(MessageOptions options)
    {
        CheckKey(options.IdempotencyKey, nameof(options.IdempotencyKey));
        CheckKey(options.OrderingKey, nameof(options.OrderingKey));
        CheckKey(options.PartitionKey, nameof(options.PartitionKey));
        FairnessKeys.Checked(options.FairnessKey);
        if (options.Delay < TimeSpan.Zero || options.Delay > MessageLimits.DelayMax)
        {
            throw new ArgumentOutOfRangeException(
                nameof(options),
                $"The message delay is {options.Delay}; expected 0 to "
                    + $"{MessageLimits.DelayDaysMax} days."
            );
        }

        if (!Enum.IsDefined(options.Priority))
        {
            throw new ArgumentOutOfRangeException(
                nameof(options),
                $"'{options.Priority}' is not a valid priority; expected High, Normal or Low."
            );
        }

        if (options.Debounce is { } debounce)
        {
            CheckKey(debounce.Key ?? "", "debounce key");
            options = debounce.FindError(options) is { } error
                ? throw new ArgumentException(error, nameof(options))
                : options with
                {
                    OrderingKey = debounce.Key,
                };
        }

        return options;
    }

    private static void CheckKey(string? key, string what)
    {
        if (key is null)
        {
            return;
        }

        var bytes = Encoding.UTF8.GetByteCount(key);
        if (bytes is 0 or > MessageLimits.KeyBytesMax)
        {
            throw new ArgumentException(
                $"The message's {what} is {bytes} bytes long; expected 1 to "
                    + $"{MessageLimits.KeyBytesMax}."
            );
        }
    }
}

/// <summary>A priority that may be unset. Unset equals normal, as the public property shows it.</summary>
internal readonly record struct OptionalPriority(MessagePriority? Named)
{
    private MessagePriority Shown => Named ?? MessagePriority.Normal;

    public bool Equals(OptionalPriority other) => Shown == other.Shown;

    public override int GetHashCode() => (int)Shown;
}
