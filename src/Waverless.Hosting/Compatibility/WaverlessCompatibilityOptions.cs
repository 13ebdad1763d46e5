namespace Waverless.Hosting;

/// <summary>
/// Selects single behaviors, regardless of <see cref="WaverlessOptions.Defaults"/>. Null keeps the behavior
/// of those defaults. The options are read from the section <c>Waverless:Compatibility</c>.
/// </summary>
public sealed class WaverlessCompatibilityOptions
{
    /// <summary>
    /// Whether a workflow that ends cancels its running steps, and a termination ends its children.
    /// </summary>
    /// <value>Default: true from the defaults of 1.1 on, otherwise false.</value>
    public bool? StopAbandonedWork { get; set; }

    /// <summary>Whether a job fails if its function responds with status 400 or higher.</summary>
    /// <value>Default: true from the defaults of 1.1 on, otherwise false.</value>
    public bool? FailJobsOnErrorStatus { get; set; }

    /// <summary>Whether jobs, recorded calls and idempotency keys keep results above 64 KiB.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? KeepLargeResults { get; set; }

    /// <summary>
    /// Whether a function's policy applies to calls with a user, and to jobs without an owner.
    /// </summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? AuthorizeUsers { get; set; }

    /// <summary>Whether endpoint filters run with their function, and see its arguments and result.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? RunFiltersInFunction { get; set; }

    /// <summary>Whether an event or step that exceeds a limit on sizes or reads fails at once.</summary>
    /// <value>Default: true from the defaults of 1.1 on, otherwise false.</value>
    public bool? FailFastOnTooLarge { get; set; }

    /// <summary>Whether a failed event of a batch has the same error class as a single event.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? ClassifyBatchErrors { get; set; }

    /// <summary>Whether timers wait for their runs, end their events, and survive an equal set.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? StrictTimers { get; set; }

    /// <summary>
    /// Whether a 202 contains the id of its job, and an error status runs <c>OnFailure</c>.
    /// </summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? StrictJobs { get; set; }

    /// <summary>Whether transactions are limited by bytes, and long runs give way to requests.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? LongTransactions { get; set; }

    /// <summary>Whether reads return the content of blobs, and scans cover all partitions.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? CompleteReads { get; set; }

    /// <summary>
    /// Whether a message in a batch of host code becomes a dead letter if its partition key cannot be read.
    /// Otherwise, the whole batch is rejected.
    /// </summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? DeadLetterUnreadableKeys { get; set; }

    /// <summary>Whether all messages and jobs pass their priority on to the work that they start.</summary>
    /// <value>Default: true from the defaults of 1.1 on, otherwise false.</value>
    public bool? InheritPriority { get; set; }

    /// <summary>Whether an erasure removes the key's values from events that have not run yet.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? EraseWaitingEvents { get; set; }

    /// <summary>Whether an erasure removes the details of the invocations that used the key.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? EraseHistory { get; set; }

    /// <summary>Whether a cancelled workflow or branch runs all its clean-up, and nothing else.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? StrictCancellation { get; set; }

    /// <summary>Whether a refused write of one entity, key, message or timer throws.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? ThrowOnRefusedWrites { get; set; }

    /// <summary>Whether indexes are protected, and triggers receive long keys and large entities.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? StrictEntities { get; set; }

    /// <summary>Whether queries filter and sort entities where no index does.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? QueryBeyondIndexes { get; set; }

    /// <summary>Whether <c>IHttpContextAccessor</c> is empty in functions on every node.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? HideHttpContext { get; set; }

    /// <summary>Whether a breaker stops excusing a few failing events, and a reset ends holds.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? EndLimitHolds { get; set; }

    /// <summary>Whether a full backlog accepts debounced work that replaces waiting work.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? MergeAtQuota { get; set; }

    /// <summary>Whether the records of a removed or changed set of keys are deleted.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? DeleteUnusedSets { get; set; }

    /// <summary>Whether a component cannot open a bucket in which it may use no key.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? DenyUndeclaredBuckets { get; set; }

    /// <summary>Whether the host's JSON options apply to all HTTP requests, and only to them.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? UseHostJson { get; set; }

    /// <summary>Whether the id of a workflow refuses the requests of other partition keys.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? StrictWorkflowIds { get; set; }

    /// <summary>Whether libraries continue inside a workflow, and a start replays workflows.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? StrictReplay { get; set; }

    /// <summary>Whether the exception of a function reaches the host's HTTP middleware.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? RethrowExceptions { get; set; }

    /// <summary>Whether newly deployed JavaScript gets and returns values by their .NET types.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? TypedScripts { get; set; }

    /// <summary>Whether calls from code pass null results, blobs and simple parameters.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? StrictCalls { get; set; }

    /// <summary>Whether a function must declare its calls to other apps.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? DeclareCalls { get; set; }

    /// <summary>Whether WebAssembly instances and their files count toward their app's share.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? CountGuestMemory { get; set; }

    /// <summary>Whether a command that writes CGI headers fails unless it sets <c>answer</c>.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? RequireCgiAnswer { get; set; }

    /// <summary>Whether a script from code keeps the restrictions of the active version.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? KeepScriptRestrictions { get; set; }

    /// <summary>
    /// Whether all work inherits the tenant, the caller and the culture, in tagged records.
    /// </summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? PropagateContext { get; set; }

    /// <summary>Whether injected stores, jobs, workflows and timers join the current transaction.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? JoinServices { get; set; }

    /// <summary>Whether the unfiltered list of timers omits the waits of workflows.</summary>
    /// <value>Default: true from the defaults of 1.1 on, otherwise false.</value>
    public bool? HideWorkflowTimers { get; set; }

    /// <summary>Whether cancelling a workflow cancels its running steps and skips the next ones.</summary>
    public bool? InterruptCancelledSteps { get; set; }

    /// <summary>Whether steps run after a semaphore or WhenAny has hidden a cancellation.</summary>
    public bool? ResumeCancelledBranches { get; set; }

    /// <summary>Whether the events of all keys count toward one backlog limit of their app.</summary>
    /// <value>Default: true with the defaults of 1.0, otherwise false.</value>
    public bool? SharedBacklog { get; set; }

    /// <summary>
    /// Whether a declaration without effect, such as an MVC filter, stops the host. The same applies to a
    /// cluster name or a search path that does not match the database, and to unknown or ambiguous settings.
    /// An inaccessible apps folder or an unreadable removal record also stops the host.
    /// </summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? StrictStartup { get; set; }

    /// <summary>Whether all attributes of delegates, overridden methods and interfaces apply.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? ApplyAllAttributes { get; set; }

    /// <summary>
    /// Whether a host that cannot reach the only other host of its database reports that it is ready, so that
    /// a platform without a private network can finish a deployment.
    /// </summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? StandByWhenIsolated { get; set; }

    /// <summary>
    /// Whether hosts with a new version get only their share of the partitions in a database, and report
    /// that they are ready only after they have loaded these partitions.
    /// </summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? GradualUpdates { get; set; }

    /// <summary>
    /// Whether a host with a database and a data folder leaves its copies of the partitions in that folder
    /// when it stops, so that the next start reads only the later commits.
    /// </summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? KeepLocalCopies { get; set; }

    /// <summary>
    /// Whether all conventions on <c>MapWaverless()</c> apply to the health checks, as in 1.0.0.
    /// </summary>
    /// <value>Default: true with the defaults of 1.0, otherwise false.</value>
    public bool? RestrictHealthChecks { get; set; }

    /// <summary>
    /// Whether <c>IValidatableObject</c> and the validation attributes of types are ignored, as in 1.0.0.
    /// </summary>
    /// <value>Default: true with the defaults of 1.0, otherwise false.</value>
    public bool? SkipObjectValidation { get; set; }

    /// <summary>
    /// Whether functions use <c>READ COMMITTED</c> instead of the database's default level, as in 1.0.0.
    /// </summary>
    /// <value>Default: true with the defaults of 1.0, otherwise false.</value>
    public bool? ReadCommittedSql { get; set; }

    /// <summary>
    /// Whether one key or app can use only a part of the connections, also behind a pooler or with a
    /// <c>Maximum Pool Size</c>.
    /// </summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? ReserveSqlConnections { get; set; }

    /// <summary>Whether a function's DbContext takes its connection at its first use.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? ConnectContextsLate { get; set; }

    /// <summary>Whether a run saves its DbContext, and commits nothing after a rollback.</summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? CompleteContexts { get; set; }

    /// <summary>
    /// Whether the transactions of functions add their node to an <c>Application Name</c> that the host has
    /// set. Other nodes need this label to end the transactions of a lost node.
    /// </summary>
    /// <value>Default: true from the defaults of 1.2 on, otherwise false.</value>
    public bool? LabelSqlTransactions { get; set; }

    /// <summary>
    /// Whether saving or sending a value throws <see cref="NotSupportedException"/> if its JSON would be read
    /// as another value.
    /// </summary>
    /// <value>
    /// Default: true from the defaults of 1.1 on. Otherwise, corrupted data throws, and an omission that a
    /// program can intend causes a warning.
    /// </value>
    public bool? RefuseLossyValues { get; set; }

    /// <summary>Whether key triggers receive the escaped strings of an entity's key, as in 1.0.0.</summary>
    /// <value>Default: true with the defaults of 1.0, otherwise false.</value>
    public bool? KeepKeyPartsEscaped { get; set; }

    /// <summary>
    /// Whether the context of a cancelled invocation throws <see cref="InvalidOperationException"/>, as in
    /// 1.0.0, instead of <see cref="OperationCanceledException"/>.
    /// </summary>
    /// <value>Default: true with the defaults of 1.0, otherwise false.</value>
    public bool? TreatCancelledAsEnded { get; set; }
}
