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
    /// <remarks>
    /// The job is due at this time, however long its transaction takes. Scripts, WebAssembly functions and
    /// processes pass a delay or set a timer instead.
    /// </remarks>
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
    /// <remarks>
    /// <para>
    /// The commit that ends the job enqueues the continuation, whose payload has at most 8 MiB. A function
    /// that enqueues the job also declares the continuation with <c>[Sends]</c>. A workflow cannot be a job
    /// or a continuation, and a waiting job fails if its function becomes a workflow.
    /// </para>
    /// <para>
    /// A continuation inherits the partition key of the job. If it declares a key, it takes the key from the
    /// job's response, if the key is there.
    /// </para>
    /// </remarks>
    /// <value>
    /// Address in the form <c>app/function</c>, or the name of a function in the same app as the job.
    /// Default: null.
    /// </value>
    public string? Then { get; init; }

    /// <summary>
    /// Function that runs as a separate job after this job has failed. The function's
    /// payload describes the failure as JSON (see docs/guides/failures.md).
    /// </summary>
    /// <remarks>
    /// A job has also failed if it is parked or responds with an error status. The rules of <c>Then</c>
    /// apply, but a declared partition key comes from the payload of the failed job.
    /// </remarks>
    /// <value>
    /// Address in the form <c>app/function</c>, or the name of a function in the same app as the job.
    /// Default: null.
    /// </value>
    public string? OnFailure { get; init; }

    /// <summary>
    /// Id of an existing job that must succeed before this job runs. If that job fails or is cancelled, this
    /// job fails without running, unless <see cref="AfterAnyOutcome"/> is true.
    /// </summary>
    /// <remarks>
    /// <para>
    /// A waiting job uses no attempts and no rate of its limits, and keeps the status of the other job from
    /// expiring. If the other job has no status, or if the jobs belong to different tenants, the attempts of
    /// this job fail. If both jobs have failed, retry the other job first.
    /// </para>
    /// <para>
    /// A waiting job keeps its ordering key. A delayed job with the same function and key is queued behind
    /// this job when it is due. If this job waits for the delayed job, also through other jobs, this job
    /// fails within 5 minutes and parks the key.
    /// </para>
    /// </remarks>
    /// <value>Default: null.</value>
    public string? After { get; init; }

    /// <summary>Whether this job also runs if the job in <see cref="After"/> fails or is cancelled.</summary>
    /// <value>Default: false. True requires <see cref="After"/>.</value>
    public bool AfterAnyOutcome { get; init; }

    /// <summary>
    /// Key that prevents duplicates: if a job with the same key was enqueued for the function before,
    /// <c>IJobs.EnqueueAsync</c> returns the id of that job. The node keeps idempotency keys for
    /// 24 hours by default. An atomic .NET function can use the key for jobs in its own partition. Other
    /// transactions and batches refuse it, because they would return the id before they can check the key.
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

    /// <inheritdoc cref="MessageOptions.Content"/>
    internal PayloadContent? Content { get; init; }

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
            Content = Content,
            Baggage = Baggage,
        };
}
