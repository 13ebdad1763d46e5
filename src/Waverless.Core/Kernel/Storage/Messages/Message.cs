using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;

namespace Waverless.Kv.Messages;

/// <summary>A message that has not been committed yet.</summary>
/// <param name="Target">
/// Address of the target function. The app is empty if it is the sender's app.
/// </param>
/// <param name="Payload">Payload of the message. The message owns this memory.</param>
/// <param name="Options">Delay, priority and keys of the message.</param>
internal sealed record Message(
    FunctionAddress Target,
    ReadOnlyMemory<byte> Payload,
    MessageOptions Options
)
{
    private readonly Rare _rare = Rare.None;

    /// <summary>
    /// Caller to which the idempotency key belongs. Null if the key belongs to the sender's app.
    /// </summary>
    public string? Principal
    {
        get => _rare.Principal;
        init => _rare = value == Principal ? _rare : _rare with { Principal = value };
    }

    /// <summary>Tenant of the idempotency key. Null if keys are shared.</summary>
    public string? KeyTenant
    {
        get => _rare.KeyTenant;
        init => _rare = value == KeyTenant ? _rare : _rare with { KeyTenant = value };
    }

    /// <summary>Whether the payload is too large for the record of its event.</summary>
    public bool IsLarge => Payload.Length > MessageLimits.PayloadBytesMax;

    /// <summary>The bytes by which an idempotency key compares messages.</summary>
    public ReadOnlyMemory<byte> Identity =>
        Options.Content is { } content ? (byte[])[.. content.Hash, .. Payload.Span] : Payload;

    /// <summary>Flags that the platform sets on the event.</summary>
    public EventFlags Flags { get; init; }

    /// <summary>
    /// HTTP request that the target function reads, from <see cref="IncomingRequest.ToMessage"/>.
    /// Empty if there is none.
    /// </summary>
    public ReadOnlyMemory<byte> Request { get; init; }

    /// <summary>Method and URL that an idempotency key covers. Null if it covers only the payload.</summary>
    public string? RequestLine
    {
        get => _rare.RequestLine;
        init => _rare = value == RequestLine ? _rare : _rare with { RequestLine = value };
    }

    /// <summary>Hash of the headers that an idempotency key covers. Null if it covers none.</summary>
    public string? HeaderHash
    {
        get => _rare.HeaderHash;
        init => _rare = value == HeaderHash ? _rare : _rare with { HeaderHash = value };
    }

    /// <summary>
    /// Whether the target can be any function that accepts calls or messages, even if the sender does
    /// not declare that function.
    /// </summary>
    public bool IsUndeclared { get; init; }

    /// <summary>Whether the message begins a new cascade, as a delayed message does.</summary>
    public bool LeavesCascade { get; init; }

    /// <summary>
    /// Whether the message is a child workflow's reply to its parent. Starting a child increases the
    /// cascade depth, and the reply decreases the depth again. A parent can therefore run many
    /// children in sequence without reaching the depth limit.
    /// </summary>
    public bool IsReply { get; init; }

    /// <summary>Null for a plain message.</summary>
    public IMessageTag? Tag { get; init; }

    /// <summary>
    /// Partition in which the function runs. If null, the message options determine the partition.
    /// Jobs set this property, because a job's id contains its partition.
    /// </summary>
    public PartitionId? Home { get; init; }

    /// <summary>
    /// Partition key of a message to a keyed app, in normal form. Set by <see cref="Bind"/>.
    /// </summary>
    public string? PartitionKey { get; init; }

    /// <summary>Whether <see cref="PartitionKey"/> is final.</summary>
    public bool IsBound { get; init; }

    /// <summary>Whether the fairness key in the options applies even if it is null.</summary>
    public bool HasFinalKey { get; init; }

    /// <summary>Why the message is stored as a dead letter. Null for a message that runs.</summary>
    public string? Error
    {
        get => _rare.Error;
        init => _rare = value == Error ? _rare : _rare with { Error = value };
    }

    /// <summary>Null for a message that does not expire.</summary>
    public ExpiryTiming? Expiry
    {
        get => _rare.Expiry;
        init => _rare = value == Expiry ? _rare : _rare with { Expiry = value };
    }

    /// <summary>Phrase that completes "the partition key ...". Null unless the key is invalid.</summary>
    public string? KeyError
    {
        get => _rare.KeyError;
        init => _rare = value == KeyError ? _rare : _rare with { KeyError = value };
    }

    /// <summary>The text of a truncated partition key. Null if the key is short or inherited.</summary>
    public string? LongKey
    {
        get => _rare.LongKey;
        init => _rare = value == LongKey ? _rare : _rare with { LongKey = value };
    }

    /// <summary>The sender's partition key at other levels. Null if it is the same, or not needed.</summary>
    public string? SenderSpelling
    {
        get => _rare.SenderSpelling;
        init => _rare = value == SenderSpelling ? _rare : _rare with { SenderSpelling = value };
    }

    /// <summary>Value that selects the partition in a keyed app if the message has no key at all.</summary>
    public string? Spread { get; init; }

    /// <summary>
    /// Creation time of the event that this message forwards, in Unix milliseconds. Null for a new message.
    /// </summary>
    public long? ForwardedFromMs
    {
        get => _rare.ForwardedFromMs;
        init => _rare = value == ForwardedFromMs ? _rare : _rare with { ForwardedFromMs = value };
    }

    /// <summary>
    /// Baggage of the sender at the time of the send. Null for that of the commit's writer.
    /// </summary>
    public Baggage? SenderBaggage
    {
        get => _rare.SenderBaggage;
        init => _rare = value == SenderBaggage ? _rare : _rare with { SenderBaggage = value };
    }

    /// <summary>Context of a message from the outbox. Null for that of the commit's writer.</summary>
    public StrongBox<WorkContext>? Sender
    {
        get => _rare.Sender;
        init => _rare = value == Sender ? _rare : _rare with { Sender = value };
    }

    /// <summary>Depth in its cascade of the function that has put the message into an outbox.</summary>
    public ushort SenderDepth { get; init; }

    public Baggage BaggageWith(Baggage writer) => Options.Baggage.Over(SenderBaggage ?? writer);

    /// <summary>Rejects a message whose own and inherited headers together exceed a limit.</summary>
    public CommitResult? CheckHeaders(Baggage writer) =>
        Options.Baggage.NeedsTags && Baggage.FindError(BaggageWith(writer).Headers) is { } error
            ? CommitResult.Rejected(CommitRejection.TooLarge, error)
            : null;

    /// <summary>Creates a message after checking its address and options.</summary>
    /// <exception cref="ArgumentException">The address, a key or the delay is invalid.</exception>
    public static Message Create(
        string function,
        ReadOnlyMemory<byte> payload,
        MessageOptions options
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        options = MessageOptions.Checked(options);

        // The JsonRequest flag is needed only if the payload is a JSON string. Other messages omit
        // the flag, because an event record without flags is shorter.
        var isText =
            options.IsJson
            && (payload.Span.StartsWith("\""u8) || payload.Span.SequenceEqual("null"u8));
        return new Message(TargetOf(function), payload, options)
        {
            Flags = isText ? EventFlags.JsonRequest : EventFlags.None,
        };
    }

    /// <summary>Returns the fairness key of a bound message. Null if it has none.</summary>
    /// <param name="inherited">Fairness key of the sender. Null if it has none.</param>
    public string? FairnessKeyWith(string? inherited) =>
        Options.FairnessKey ?? inherited ?? FairnessKeys.Of(PartitionKey ?? Options.PartitionKey);

    /// <summary>Returns the message with a fairness key, unless the message names one.</summary>
    public Message WithDefaultKey(string? fairnessKey) =>
        fairnessKey is null || HasFinalKey || Options.FairnessKey is not null
            ? this
            : this with
            {
                Options = Options with { FairnessKey = fairnessKey },
            };

    /// <summary>Returns the full address of the target function.</summary>
    public FunctionAddress Resolve(string sender) =>
        Target.App.Length == 0 ? Target with { App = sender } : Target;

    private static FunctionAddress TargetOf(string function)
    {
        ArgumentNullException.ThrowIfNull(function);
        if (FunctionAddress.TryParse(function, out var address))
        {
            return address;
        }

        return NameRules.RefuseFunction(function) is null
            ? new FunctionAddress("", function)
            : throw new ArgumentException(
                $"'{function}' is not a valid message target; expected 'app/function', or the "
                    + "name of a function in the same app.",
                nameof(function)
            );
    }

    /// <summary>Returns the message with its partition key, if its target is in a keyed app.</summary>
    /// <param name="catalog">Deployed apps.</param>
    /// <param name="app">App of the sender.</param>
    /// <param name="inherited">Partition key of the sender. Null if it has none.</param>
    /// <param name="writer">Context of the commit's writer, which has the tenant.</param>
    public Message Bind(
        CatalogSnapshot catalog,
        string app,
        string? inherited,
        in WorkContext writer = default
    )
    {
        var target = Resolve(app);
        if (
            catalog.TryFind(target.App, target.Function, out var function)
            && Options.Source is { } source
            && function.App.Traits.Script is not null
        )
        {
            var typed = this with
            {
                Payload = new ScriptPeer(function).Write(Payload, source.Value, source.Type),
                Options = Options with { Source = null },
            };
            return typed.Bind(catalog, app, inherited, writer);
        }

        if (
            Flags == EventFlags.None
            && Options.Source is { } sent
            && new PayloadReceiver(function).FindMismatch(sent, Payload) is not null
        )
        {
            // With this flag, the receiver rejects the object. Earlier releases ignore the flag.
            var flagged = this with
            {
                Flags = EventFlags.JsonRequest,
            };
            return flagged.Bind(catalog, app, inherited, writer);
        }

        if (function is not { App.Manifest.IsKeyed: true })
        {
            return this;
        }

        if (
            function.Plan.Find<IKeyAuthority>() is { } authority
            && TakesKey
            && ForwardedFromMs is null
        )
        {
            return authority.Bind(
                this,
                catalog,
                function,
                target.App == app ? inherited : null,
                Sender?.Value ?? writer
            );
        }

        if (IsBound)
        {
            return this;
        }

        var found = TakesKey
            ? WorkKeys.Find(
                function,
                Options.PartitionKey,
                Payload.Span,
                target.App == app ? inherited : null,
                writer
            )
            : default;
        return this with
        {
            PartitionKey = found.Key,
            LongKey = PartitionKeyText.IsTruncated(found.Key) ? found.Text : null,
            KeyError = found.Error,
            IsBound = true,
        };
    }

    /// <summary>Returns the context that a bound message inherits, with its tenant.</summary>
    public WorkContext ContextWith(CatalogSnapshot catalog, string app, in WorkContext writer)
    {
        var sender = Sender?.Value ?? writer;
        sender = sender with { Baggage = BaggageWith(sender.Baggage) };
        return sender.InTenant(
            PartitionKey is not null
            && catalog.Apps.GetValueOrDefault(Resolve(app).App)?.Manifest.HasTenants == true
                ? PartitionKey
                : sender.Baggage.Tenant
        );
    }

    /// <summary>Whether the sender has supplied the id of the job, which can therefore be in use.</summary>
    public bool HasGivenId { get; init; }

    /// <summary>Whether the sender decides the key. An existing receiver keeps its own.</summary>
    public bool TakesKey => !EventHeaders.Has(Request.Span, EventTraits.Continues);

    /// <inheritdoc cref="EventTraits.Addressed"/>
    public bool IsAddressed => EventHeaders.Has(Request.Span, EventTraits.Addressed);

    /// <summary>Returns the partition in which the target function of a bound message runs.</summary>
    public PartitionId PartitionIn(CatalogSnapshot catalog, string app)
    {
        var target = Resolve(app);
        if (!catalog.Apps.TryGetValue(target.App, out var deployed))
        {
            return Home ?? new PartitionId(target.App, 0);
        }

        var layout = deployed.Partitions;
        return layout.IdOf(PartitionIn(deployed, layout));
    }

    /// <summary>Returns the partition of a bound message in a layout of the target's app.</summary>
    public int PartitionIn(DeployedApp target, KeyPartitioner layout)
    {
        if (layout.Count == 1)
        {
            return 0;
        }

        var known = Home?.Number % layout.Count;
        if (IsAddressed)
        {
            return known
                ?? layout
                    .IdOfValue(EventHeaders.ScopeOf(Options.OrderingKey!) ?? Options.OrderingKey)
                    .Number;
        }

        if (!layout.IsKeyed)
        {
            var value = Options.PartitionKey ?? Options.OrderingKey;
            return value is null || (known is not null && !target.Partitions.HasChanged)
                ? known ?? 0
                : layout.PartitionOfValue(value);
        }

        if (PartitionKey is { } key)
        {
            return layout.PartitionOfValue(key);
        }

        // A message with a principal is a call, and shares its idempotency key with other calls.
        if (
            Principal is not null
            || !target.TryFind(Target.Function, out var function)
            || function.WritesUnpartitioned
        )
        {
            return 0;
        }

        return Tag is { Spread: null }
            ? known ?? 0
            : layout.IdOfValue(Options.GroupKey ?? Tag?.Spread ?? Spread).Number;
    }

    /// <summary>The fields that most messages lack.</summary>
    private sealed record Rare(
        string? Principal = null,
        string? KeyTenant = null,
        string? RequestLine = null,
        string? HeaderHash = null,
        string? Error = null,
        string? KeyError = null,
        string? LongKey = null,
        string? SenderSpelling = null,
        ExpiryTiming? Expiry = null,
        long? ForwardedFromMs = null,
        Baggage? SenderBaggage = null,
        StrongBox<WorkContext>? Sender = null
    )
    {
        public static readonly Rare None = new();
    }
}
