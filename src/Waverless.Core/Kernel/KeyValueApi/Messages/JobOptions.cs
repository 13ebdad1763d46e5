using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>Options of a job, such as its delay, priority and follow-up functions. Immutable.</summary>
public sealed record JobOptions
{
    private readonly OptionalPriority _priority;

    /// <summary>Minimum time before the function runs.</summary>
    /// <value>Default: no delay. At most <see cref="MessageLimits.DelayMax"/>.</value>
    public TimeSpan Delay { get; init; }

    /// <summary>
    /// Earliest time at which the function runs, by the clock of the node. If the time has passed, the job
    /// runs as soon as possible. A job cannot have both this time and a <see cref="Delay"/>.
    /// </summary>
    /// <value>Default: null. At most <see cref="MessageLimits.DelayMax"/> in the future.</value>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>Priority among the ready messages of the function.</summary>
    /// <value>If it is not set, the priority of the sending function applies, or else normal.</value>
    public MessagePriority Priority
    {
        get => NamedPriority ?? MessagePriority.Normal;
        init => NamedPriority = value;
    }

    /// <summary>
    /// Function that runs as a separate job after this job has succeeded. The function receives this job's
    /// response as its payload.
    /// </summary>
    /// <value>
    /// Address in the form <c>app/function</c>, or the name of a function in the same app as the job.
    /// Default: null.
    /// </value>
    public string? Then { get; init; }

    /// <summary>
    /// Function that runs as a separate job after this job has failed. The function's
    /// payload describes the failure as JSON (see docs/guides/failures.md).
    /// </summary>
    /// <value>
    /// Address in the form <c>app/function</c>, or the name of a function in the same app as the job.
    /// Default: null.
    /// </value>
    public string? OnFailure { get; init; }

    /// <summary>
    /// Id of an existing job that must succeed before this job runs. If that job fails or is cancelled, this
    /// job fails without running, unless <see cref="AfterAnyOutcome"/> is true.
    /// </summary>
    /// <value>Default: null.</value>
    public string? After { get; init; }

    /// <summary>Whether this job also runs if the job in <see cref="After"/> fails or is cancelled.</summary>
    /// <value>Default: false. True requires <see cref="After"/>.</value>
    public bool AfterAnyOutcome { get; init; }

    /// <summary>
    /// Key that prevents duplicates: if a job with the same key was enqueued for the function before,
    /// <c>IJobs.EnqueueAsync</c> returns the id of that job. The node keeps idempotency keys for
    /// 24 hours by default. Only host code can use this property.
    /// </summary>
    /// <value>1 to <see cref="MessageLimits.KeyBytesMax"/> bytes in UTF-8. Default: null.</value>
    public string? IdempotencyKey { get; init; }

    /// <inheritdoc cref="MessageOptions.OrderingKey"/>
    public string? OrderingKey { get; init; }

    /// <inheritdoc cref="MessageOptions.PartitionKey"/>
    public string? PartitionKey { get; init; }

    /// <inheritdoc cref="MessageOptions.FairnessKey"/>
    public string? FairnessKey { get; init; }

    /// <summary>Priority that the sender has set. Null to inherit the priority.</summary>
    internal MessagePriority? NamedPriority
    {
        get => _priority.Named;
        init => _priority = new(value);
    }

    /// <inheritdoc cref="MessageOptions.IsJson"/>
    internal bool IsJson { get; init; }

    /// <summary>The value in the payload, until its types have been added for a script.</summary>
    internal TypedValue? Source { get; init; }

    /// <inheritdoc cref="MessageOptions.Headers"/>
    public IReadOnlyDictionary<string, string> Headers
    {
        get => Baggage.Headers;
        init => Baggage = Baggage.WithHeaders(value);
    }

    /// <summary>Tags by which a search finds the work, such as <c>invoice:55</c>.</summary>
    /// <value>At most 8, of 1 to 200 printable characters. If there are none, the sender's apply.</value>
    /// <exception cref="ArgumentException">A tag is invalid, or there are too many.</exception>
    public IReadOnlyList<string> Tags
    {
        get => WorkTags.In(Baggage).Items;
        init => Baggage = Baggage.With(BaggageTag.Tags, WorkTags.Of(value).Text);
    }

    /// <summary>The values that replace those of the sender.</summary>
    internal Baggage Baggage { get; init; }

    internal static JobOptions Default { get; } = new();

    /// <summary>Returns options for a JSON payload.</summary>
    internal static JobOptions ForJson(JobOptions? options, TypedValue? source = null) =>
        (options ?? Default) with
        {
            IsJson = true,
            Source = source,
        };

    internal MessageOptions ToMessage() =>
        new()
        {
            Delay = Delay,
            NamedPriority = NamedPriority,
            FairnessKey = FairnessKey,
            IdempotencyKey = IdempotencyKey,
            OrderingKey = OrderingKey,
            PartitionKey = PartitionKey,
            IsJson = IsJson,
            Source = Source,
            Baggage = Baggage,
        };
}
