using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Events;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Configures the triggers and permissions of a .NET function, in place of a manifest. By default,
/// a function is started by HTTP GET and POST and by calls from other functions. Not thread-safe.
/// All methods throw <see cref="ArgumentException"/> for invalid values. The exception's message
/// names the function and the expected value.
/// </summary>
public sealed partial class FunctionBuilder
{
    private readonly List<KeyTrigger> _triggers = [];
    private readonly List<(KeyTriggerKind Kind, KeyTemplate Template)> _templates = [];
    private readonly List<NeededService> _needs = [];
    private readonly List<FunctionAddress> _sends = [];
    private readonly List<KeyPatternGrant> _grants = [];
    private readonly FunctionAddress _address;
    private FunctionLimits _limits = FunctionLimits.Default;
    private CommitMode? _commit;
    private IsolationMode _isolation;
    private FunctionTimer? _timer;
    private bool _rpc;
    private bool _messages;
    private bool _isWorkflow;
    private FunctionRetry _retry = FunctionRetry.Default;
    private FunctionBatch? _batch;
    private PoisonPolicy _onPoison;
    private List<FunctionAddress>? _deadLettersOf;
    private readonly List<string> _formerNames = [];
    private bool _valueAtEvent;
    private HistoryMode _history = HistoryMode.Full;
    private readonly List<string> _sensitive = [];

    internal FunctionBuilder(FunctionAddress address) => _address = address;

    /// <summary>Allows other functions to call this function.</summary>
    public FunctionBuilder Rpc()
    {
        _rpc = true;
        return this;
    }

    /// <summary>
    /// Adds a trigger for messages sent to the function's address. The payload is the message.
    /// </summary>
    public FunctionBuilder OnMessage()
    {
        _messages = true;
        return this;
    }

    /// <summary>Adds a timer that starts the function repeatedly.</summary>
    /// <param name="schedule">
    /// An interval of 100 ms to 366 days, such as <c>30s</c> or <c>5m</c>, or a cron expression
    /// with five or six fields, such as <c>0 3 * * *</c>.
    /// </param>
    /// <param name="zone">IANA name of the cron expression's time zone. Default: UTC.</param>
    /// <param name="misfire">
    /// Determines what happens to missed runs. By default, the function runs once for the last
    /// missed time.
    /// </param>
    /// <param name="mayOverlap">
    /// Whether a run may start while the previous run is still in progress. By default, it waits
    /// until the previous run has ended.
    /// </param>
    public FunctionBuilder Timer(
        string schedule,
        string zone = CronSyntax.Utc,
        MisfirePolicy misfire = MisfirePolicy.Last,
        bool mayOverlap = false
    )
    {
        ArgumentNullException.ThrowIfNull(schedule);
        ArgumentNullException.ThrowIfNull(zone);
        if (!CronSyntax.TryFindZone(zone, out _, out var reason))
        {
            throw Invalid(reason);
        }

        if (!Enum.IsDefined(misfire))
        {
            throw Invalid($"'{misfire}' is not a misfire policy; expected Last, Skip or All.");
        }

        var timer =
            TimerSyntax.Parse(schedule, zone)
            ?? throw Invalid(
                TimerSyntax.FindCronError(schedule)
                    ?? $"The timer '{schedule}' is not valid; expected {TimerSyntax.Expected}."
            );
        return Timer(timer with { Misfire = misfire, MayOverlap = mayOverlap });
    }

    /// <summary>Adds a timer.</summary>
    /// <param name="timer">Timer that starts the function.</param>
    public FunctionBuilder Timer(FunctionTimer timer)
    {
        ArgumentNullException.ThrowIfNull(timer);
        if (_timer is not null)
        {
            throw Invalid("It has two timers; expected one.");
        }

        _timer = timer;
        return this;
    }

    /// <summary>
    /// Adds a trigger for every write to a key. The payload is the key. The value of a named
    /// placeholder, as in <c>orders_{id}</c>, is passed to the parameter with the same name.
    /// </summary>
    /// <param name="pattern">Pattern of the keys, for example <c>orders_{}</c>.</param>
    public FunctionBuilder OnSet(string pattern) => On(KeyTriggerKind.Set, pattern);

    /// <summary>
    /// Adds a trigger for writes to a key that did not exist. The payload is the key.
    /// </summary>
    /// <param name="pattern">Pattern of the keys, for example <c>orders_{}</c>.</param>
    public FunctionBuilder OnNew(string pattern) => On(KeyTriggerKind.New, pattern);

    /// <summary>Adds a trigger for the deletion of a key. The payload is the key.</summary>
    /// <param name="pattern">Pattern of the keys, for example <c>orders_{}</c>.</param>
    public FunctionBuilder OnDelete(string pattern) => On(KeyTriggerKind.Delete, pattern);

    /// <summary>Allows the function to read and scan keys.</summary>
    /// <param name="pattern">
    /// Pattern of the keys. Use <c>@app/pattern</c> for keys that another app shares.
    /// </param>
    public FunctionBuilder Reads(string pattern) => Grant(pattern, KeyOperations.Get);

    /// <summary>Allows the function to write and lock keys.</summary>
    /// <param name="pattern">
    /// Pattern of the keys. Use <c>@app/pattern</c> for keys that another app shares.
    /// </param>
    public FunctionBuilder Writes(string pattern) => Grant(pattern, KeyOperations.Set);

    /// <summary>Allows the function to delete keys.</summary>
    /// <param name="pattern">
    /// Pattern of the keys. Use <c>@app/pattern</c> for keys that another app shares.
    /// </param>
    public FunctionBuilder Deletes(string pattern) => Grant(pattern, KeyOperations.Delete);

    /// <summary>Allows the function to send messages to another function.</summary>
    /// <param name="function">
    /// Address of the receiver, or just its name if it belongs to the same app.
    /// </param>
    public FunctionBuilder Sends(string function)
    {
        var target = Resolve(function, "It sends to");
        if (!_sends.Contains(target))
        {
            _sends.Add(target);
        }

        return this;
    }

    /// <summary>
    /// Declares a service that the function gets from its service provider. The node does not start
    /// if the service is not registered.
    /// </summary>
    /// <typeparam name="T">Type of the service.</typeparam>
    /// <param name="key">
    /// Key of a keyed service. Default: null, for a service without a key.
    /// </param>
    public FunctionBuilder Needs<T>(object? key = null)
        where T : notnull
    {
        _needs.Add(new NeededService(typeof(T), key));
        return this;
    }

    /// <summary>Sets the maximum duration of an invocation.</summary>
    /// <param name="timeout">Duration from 1 ms to 24 hours. Default: 30 seconds.</param>
    public FunctionBuilder Timeout(TimeSpan timeout)
    {
        if (timeout < FunctionLimits.TimeoutMin || timeout > FunctionLimits.TimeoutMax)
        {
            throw Invalid($"The timeout {timeout} is out of range; expected 1 ms to 24 h.");
        }

        _limits = _limits with { Timeout = timeout };
        return this;
    }

    /// <summary>Sets the maximum number of concurrent invocations.</summary>
    /// <param name="invocations">Number from 1 to 65,536. Default: 256.</param>
    public FunctionBuilder Concurrency(int invocations)
    {
        CheckRange("concurrency", invocations, 1, FunctionLimits.ConcurrencyMax);
        _limits = _limits with { Concurrency = invocations };
        return this;
    }

    /// <summary>Sets the maximum number of waiting invocations.</summary>
    /// <param name="invocations">
    /// Number from 0 to 1,048,576. Default: 1,024. 0 means that invocations above the concurrency
    /// limit are rejected.
    /// </param>
    public FunctionBuilder Queue(int invocations)
    {
        CheckRange("queue", invocations, 0, FunctionLimits.QueueMax);
        _limits = _limits with { Queue = invocations };
        return this;
    }

    /// <summary>Sets the maximum size of the payload.</summary>
    /// <param name="bytes">Number of bytes from 0 to 1 GiB. Default: 16 MiB.</param>
    public FunctionBuilder Body(long bytes)
    {
        CheckRange("body", bytes, 0, FunctionLimits.BodyMax);
        _limits = _limits with { Body = bytes };
        return this;
    }

    /// <summary>Sets the commit mode of the function.</summary>
    /// <param name="mode">
    /// Commit mode. Default: atomic, which commits all writes when the function returns.
    /// </param>
    public FunctionBuilder Commit(CommitMode mode)
    {
        if (!Enum.IsDefined(mode))
        {
            throw Invalid($"'{mode}' is not a commit mode; expected Atomic or Immediate.");
        }

        _commit = mode;
        return this;
    }

    /// <summary>
    /// Sets the isolation of the function's reads from concurrent writes of other functions.
    /// </summary>
    /// <param name="mode">
    /// Isolation mode. Default: serializable, which runs the function again if a value that it has
    /// read was changed before the commit. With snapshot isolation, only the keys that the function
    /// writes are checked.
    /// </param>
    public FunctionBuilder Isolation(IsolationMode mode)
    {
        if (!Enum.IsDefined(mode))
        {
            throw Invalid($"'{mode}' is not an isolation mode; expected Serializable or Snapshot.");
        }

        _isolation = mode;
        return this;
    }

    /// <summary>Sets the retry settings for failed events.</summary>
    /// <param name="attempts">
    /// Number of attempts from 1 to 100, including the first one. Default: the node's setting, 14.
    /// </param>
    /// <param name="first">Maximum delay before the second attempt. Default: 100 ms.</param>
    /// <param name="longest">
    /// Maximum delay before any attempt. Default: 5 minutes, or 30 seconds if
    /// <paramref name="attempts"/> is set.
    /// </param>
    /// <param name="jitter">How much of a delay is random. Default: half of it.</param>
    public FunctionBuilder Retry(
        int? attempts = null,
        TimeSpan? first = null,
        TimeSpan? longest = null,
        RetryJitter? jitter = null
    )
    {
        _retry = _retry with { Always = Rule(attempts, first, longest, jitter) };
        return this;
    }

    /// <summary>
    /// Sets the retry settings for one class of errors. Values that are not set are taken from the
    /// settings for all errors.
    /// </summary>
    /// <param name="error">Error class.</param>
    /// <param name="attempts">
    /// Number of attempts from 1 to 100, including the first one. 1 disables retries.
    /// </param>
    /// <param name="first">Maximum delay before the second attempt.</param>
    /// <param name="longest">Maximum delay before any attempt.</param>
    public FunctionBuilder RetryOn(
        ErrorClass error,
        int? attempts = null,
        TimeSpan? first = null,
        TimeSpan? longest = null
    )
    {
        if (error is < ErrorClass.Failed or > ErrorClass.BadPayload)
        {
            throw Invalid($"Errors of the class '{error}' cannot be retried.");
        }

        _retry = _retry with
        {
            On = _retry.On.SetItem(error, Rule(attempts, first, longest, null)),
        };
        return this;
    }

    /// <summary>Determines what happens to an event after its last failed attempt.</summary>
    /// <param name="policy">Policy. Default: the event becomes a dead letter.</param>
    public FunctionBuilder OnPoison(PoisonPolicy policy)
    {
        if (!Enum.IsDefined(policy))
        {
            throw Invalid($"'{policy}' is not a valid policy; expected DeadLetter or Park.");
        }

        _onPoison = policy;
        return this;
    }

    /// <summary>
    /// Processes several events in one invocation. The invocation starts when the batch is full or
    /// when its first event has waited for the maximum time. The function receives the events as an
    /// <c>IReadOnlyList&lt;FunctionEvent&gt;</c>.
    /// </summary>
    /// <param name="events">Maximum number of events per invocation, from 1 to 1,000.</param>
    /// <param name="within">
    /// Maximum time that the first event waits for more events, from 0 to 1 minute.
    /// </param>
    public FunctionBuilder Batch(int events, TimeSpan within)
    {
        CheckRange("batch", events, 1, FunctionBatch.EventsMax);
        if (within < TimeSpan.Zero || within > FunctionBatch.WithinMax)
        {
            throw Invalid($"The batch delay {within} is out of range; expected 0 s to 1 min.");
        }

        _batch = events > 1 ? new FunctionBatch(events, within) : null;
        return this;
    }

    /// <summary>
    /// Determines which details of the function's invocations are stored in the history.
    /// </summary>
    /// <param name="mode">
    /// History mode. Default: all details, up to the limits of the history.
    /// </param>
    public FunctionBuilder History(HistoryMode mode)
    {
        if (!Enum.IsDefined(mode))
        {
            throw Invalid($"'{mode}' is not a history mode; expected Off, Metadata or Full.");
        }

        _history = mode;
        return this;
    }

    /// <summary>
    /// Declares fields whose values must not appear in the history, in log lines or in error
    /// messages. Members with <see cref="Waverless.Functions.SensitiveAttribute"/> are declared
    /// automatically.
    /// </summary>
    /// <param name="fields">
    /// Names of JSON properties, form fields or parameters of the query string. Case-insensitive.
    /// <c>$payload</c> stands for the whole payload, and <c>$response</c> for the whole response.
    /// </param>
    public FunctionBuilder Sensitive(params string[] fields)
    {
        ArgumentNullException.ThrowIfNull(fields);
        foreach (var field in fields)
        {
            if (string.IsNullOrWhiteSpace(field))
            {
                throw Invalid("The name of a sensitive field must not be empty.");
            }

            if (!_sensitive.Contains(field, StringComparer.Ordinal))
            {
                _sensitive.Add(field);
            }
        }

        return this;
    }

    /// <summary>
    /// Includes the value of the key in key events, up to 16 KiB. Events for deleted keys contain
    /// the last value.
    /// </summary>
    public FunctionBuilder ValueAtEvent()
    {
        _valueAtEvent = true;
        return this;
    }

    internal FunctionManifest Build() => Declare().Manifest;

    internal FunctionDeclaration Declare()
    {
        var isStarted =
            _http.Count > 0
            || _triggers.Count > 0
            || _timer is not null
            || _deadLettersOf is not null;
        if (!isStarted && !_rpc && !_messages)
        {
            Get().Post().Rpc();
        }

        var manifest = new FunctionManifest
        {
            Name = _address.Function,
            FormerNames = [.. _formerNames],
            Http = [.. _http.Select(http => http with { IgnoresAsync = _ignoresRespondAsync })],
            Rpc = _rpc,
            ContentType = _contentType,
            Messages = _messages,
            IsWorkflow = _isWorkflow,
            Timer = _timer,
            DeadLettersOf = _deadLettersOf is null ? null : [.. _deadLettersOf],
            Triggers = [.. _triggers],
            Kvs = [.. _grants],
            Sends = [.. _sends],
            Limits = _limits,
            Commit = _commit,
            Isolation = _isolation,
            Retry = _retry,
            Batch = _batch,
            OnPoison = _onPoison,
            ValueAtEvent = _valueAtEvent,
            History = _history,
            Sensitive = [.. _sensitive],
        };
        var placeholders = new KeyPlaceholders([.. _templates]);
        return new FunctionDeclaration(_address, manifest, placeholders, [.. _needs])
        {
            ReadsQuery = _readsQuery,
            IgnoresPayload = _ignoresPayload,
            Endpoint = DeclareEndpoint(),
            Entities = [.. _entities],
            TriggerEntity = DeclareTriggerEntity(manifest),
            Reads = new RequestNeeds([.. _headers], _readsUser),
        };
    }

    private FunctionBuilder On(KeyTriggerKind kind, string pattern)
    {
        var template = Parse(pattern);
        var trigger = new KeyTrigger(kind, template.Pattern);
        if (!_triggers.Contains(trigger))
        {
            _triggers.Add(trigger);
        }

        _templates.Add((kind, template));

        return this;
    }

    private FunctionBuilder Grant(string pattern, KeyOperations operation) =>
        Grant(Parse(pattern).Pattern, operation);

    private FunctionBuilder Grant(KeyPattern parsed, KeyOperations operation)
    {
        var known = _grants.FindIndex(grant => grant.Pattern.Equals(parsed));
        if (known < 0)
        {
            _grants.Add(new KeyPatternGrant(parsed, operation));
        }
        else
        {
            _grants[known] = _grants[known] with
            {
                Operations = _grants[known].Operations | operation,
            };
        }

        return this;
    }

    private ArgumentException Invalid(string reason) =>
        new($"The function '{_address}' cannot be added. {reason}");
}
