namespace Waverless.Compatibility;

/// <summary>
/// The behaviors that <c>Waverless:Defaults</c> and the compatibility options select. The initial values are
/// those of a host without these settings.
/// </summary>
/// <remarks>Level 1.3 is the last, so this type gets no further members.</remarks>
internal sealed record Behaviors
{
    public DefaultsLevel Level { get; init; } = DefaultsLevel.V13;

    /// <summary>Reports the traps that <c>Waverless:Defaults</c> would remove.</summary>
    public TrapWarnings Traps { get; init; } = TrapWarnings.None;

    /// <summary>Whether writing a value throws if its JSON would be read as another value.</summary>
    /// <value>Null refuses only corruption.</value>
    public bool? RefuseLossyValues { get; init; } = true;

    /// <summary>Whether the losses that 1.1.0 did not detect are exempt from the refusal.</summary>
    public bool AcceptHiddenLosses { get; init; }

    /// <summary>Whether the refusal includes get-only members that can be outdated.</summary>
    public bool RefuseStaleMembers { get; init; } = true;

    /// <summary>Whether members without a public setter keep the values of the constructor.</summary>
    public bool SkipReadOnlyMembers { get; init; }

    public LossPolicy Losses =>
        RefuseLossyValues switch
        {
            true when AcceptHiddenLosses => LossPolicy.Refuse,
            true when RefuseStaleMembers => LossPolicy.RefuseStale,
            true => LossPolicy.RefuseAll,
            false => LossPolicy.Ignore,
            null => DefaultLosses,
        };

    /// <summary>Refuses corruption, and reports other losses as a trap.</summary>
    public LossPolicy DefaultLosses =>
        field ??= new(loss =>
        {
            if (loss.IsCorruption)
            {
                throw new NotSupportedException(
                    $"{loss.Message} To accept all losses, set "
                        + "'Waverless:Compatibility:RefuseLossyValues' to false."
                );
            }

            Traps.Report(nameof(RefuseLossyValues), loss.Message);
        });

    /// <summary>Whether key triggers receive the parts of a key without unescaping.</summary>
    public bool KeepKeyPartsEscaped { get; init; }

    /// <summary>Whether the key of a header or query parameter ignores the arguments with its name.</summary>
    public bool KeepKeyArguments { get; init; }

    /// <summary>Whether 0, an empty Guid and a member of a subtype can contradict a partition key.</summary>
    public bool CompareAllKeyCopies { get; init; } = true;

    /// <summary>Whether an initializer or mappings in its own data source keep a context out.</summary>
    public bool RefuseOtherDataSources { get; init; } = true;

    /// <summary>Whether a source's message for an erased tenant becomes a dead letter.</summary>
    public bool RefuseErasedTenants { get; init; } = true;

    /// <summary>Whether imported events and timers wait until an operator resumes them.</summary>
    public bool PauseImportedWork { get; init; } = true;

    /// <summary>Whether connectors pass on priority and expiry, and refuse streams.</summary>
    public bool StrictDelivery { get; init; } = true;

    /// <summary>Whether the paths of an app without HTTP triggers match no endpoint.</summary>
    public bool RouteOnlyHttpApps { get; init; } = true;

    /// <summary>Whether a list is a request's body although the container resolves every list.</summary>
    public bool BindListsFromBody { get; init; } = true;

    /// <summary>Whether a function whose runs all fail degrades the node's health.</summary>
    public bool ReportFailingFunctions { get; init; } = true;

    /// <summary>Whether a partition key keeps its spelling although entities give it a type.</summary>
    public bool KeepKeySpellings { get; init; }

    /// <summary>Default of <c>Waverless:Http:StrictBinding</c>.</summary>
    public bool StrictBinding { get; init; } = true;

    /// <summary>
    /// Whether a workflow that ends cancels its running steps, and a termination ends its children.
    /// </summary>
    public bool StopAbandonedWork { get; init; } = true;

    /// <summary>Whether a job fails if its function responds with status 400 or higher.</summary>
    public bool FailJobsOnErrorStatus { get; init; } = true;

    /// <summary>Whether jobs, recorded calls and idempotency keys keep results above 64 KiB.</summary>
    public bool KeepLargeResults { get; init; } = true;

    /// <summary>
    /// Whether a function's policy applies to calls with a user, and to jobs without an owner.
    /// </summary>
    public bool AuthorizeUsers { get; init; } = true;

    /// <summary>Whether endpoint filters run with their function, and see its arguments and result.</summary>
    public bool RunFiltersInFunction { get; init; } = true;

    /// <summary>Whether an event or step that exceeds a limit on sizes or reads fails at once.</summary>
    public bool FailFastOnTooLarge { get; init; } = true;

    /// <summary>Whether a failed event of a batch has the same error class as a single event.</summary>
    public bool ClassifyBatchErrors { get; init; } = true;

    /// <summary>Whether only a list parameter takes a batch, and loops equal single runs too.</summary>
    public bool StrictBatches { get; init; } = true;

    /// <summary>Whether new workflows run only declared clean-up, and wait after a bug.</summary>
    public bool ScopedWorkflows { get; init; } = true;

    /// <summary>Whether a step that may block for the rows of another starts on another thread.</summary>
    public bool SeparateParallelSteps { get; init; } = true;

    /// <summary>Whether timers wait for their runs, end their events, and survive an equal set.</summary>
    public bool StrictTimers { get; init; } = true;

    /// <summary>
    /// Whether a 202 contains the id of its job, an error status runs <c>OnFailure</c>, a cancelled job is
    /// awaited, and a workflow is refused as a job.
    /// </summary>
    public bool StrictJobs { get; init; } = true;

    /// <summary>Whether transactions are limited by bytes, and long runs give way to requests.</summary>
    public bool LongTransactions { get; init; } = true;

    /// <summary>Whether reads return the content of blobs, and scans cover all partitions.</summary>
    public bool CompleteReads { get; init; } = true;

    /// <summary>Whether a message without a valid partition key leaves its host batch valid.</summary>
    public bool DeadLetterUnreadableKeys { get; init; } = true;

    /// <summary>Whether all messages and jobs pass their priority on to the work that they start.</summary>
    public bool InheritPriority { get; init; } = true;

    /// <summary>Whether an erasure removes the key's values from events that have not run yet.</summary>
    public bool EraseWaitingEvents { get; init; } = true;

    /// <summary>Whether an erasure removes the details of the invocations that used the key.</summary>
    public bool EraseHistory { get; init; } = true;

    /// <summary>Whether a cancelled workflow or branch runs all its clean-up, and nothing else.</summary>
    public bool StrictCancellation { get; init; } = true;

    /// <summary>Whether a refused write of one entity, key, message or timer throws.</summary>
    public bool ThrowOnRefusedWrites { get; init; } = true;

    /// <summary>Whether indexes are protected, and triggers receive long keys and large entities.</summary>
    public bool StrictEntities { get; init; } = true;

    /// <summary>Whether queries filter and sort entities where no index does.</summary>
    public bool QueryBeyondIndexes { get; init; } = true;

    /// <summary>Whether <c>IHttpContextAccessor</c> is empty in functions on every node.</summary>
    public bool HideHttpContext { get; init; } = true;

    /// <summary>Whether a breaker stops excusing a few failing events, and a reset ends holds.</summary>
    public bool EndLimitHolds { get; init; } = true;

    /// <summary>Whether a full backlog accepts debounced work that replaces waiting work.</summary>
    public bool MergeAtQuota { get; init; } = true;

    /// <summary>Whether the records of a removed or changed set of keys are deleted.</summary>
    public bool DeleteUnusedSets { get; init; } = true;

    /// <summary>Whether a component cannot open a bucket in which it may use no key.</summary>
    public bool DenyUndeclaredBuckets { get; init; } = true;

    /// <summary>Whether the host's JSON options apply to all HTTP requests, and only to them.</summary>
    public bool UseHostJson { get; init; } = true;

    /// <summary>Whether the id of a workflow refuses the requests of other partition keys.</summary>
    public bool StrictWorkflowIds { get; init; } = true;

    /// <summary>
    /// Whether no time window decides which run or wait gets an event, and a restart carries the events that
    /// follow it in its transaction.
    /// </summary>
    public bool ExactWorkflowEvents { get; init; } = true;

    /// <summary>
    /// Whether a send of host code depends on open transactions and unsaved changes, and not on the
    /// existence of a context. A function with immediate commits then has the contexts of host code.
    /// </summary>
    public bool JoinHostCode { get; init; } = true;

    /// <summary>Like <see cref="Traps"/>, but also at level 1.2, whose services join transactions.</summary>
    public TrapWarnings JoinTraps { get; init; } = TrapWarnings.None;

    /// <summary>Whether libraries continue inside a workflow, and a start replays workflows.</summary>
    public bool StrictReplay { get; init; } = true;

    /// <summary>Whether the exception of a function reaches the host's HTTP middleware.</summary>
    public bool RethrowExceptions { get; init; } = true;

    /// <summary>Whether newly deployed JavaScript gets and returns values by their .NET types.</summary>
    public bool TypedScripts { get; init; } = true;

    /// <summary>Whether calls from code pass null results, blobs and simple parameters.</summary>
    public bool StrictCalls { get; init; } = true;

    /// <summary>Whether connectors refuse unknown formats, and publish only declared headers.</summary>
    public bool StrictMessageFormats { get; init; } = true;

    /// <summary>Whether a function must declare its calls to other apps.</summary>
    public bool DeclareCalls { get; init; } = true;

    /// <summary>Whether WebAssembly instances and their files count toward their app's share.</summary>
    public bool CountGuestMemory { get; init; } = true;

    /// <summary>Whether a command that writes CGI headers fails unless it sets <c>answer</c>.</summary>
    public bool RequireCgiAnswer { get; init; } = true;

    /// <summary>Whether a script from code keeps the restrictions of the active version.</summary>
    public bool KeepScriptRestrictions { get; init; } = true;

    /// <summary>
    /// Whether all work inherits the tenant, the caller and the culture, in tagged records.
    /// </summary>
    public bool PropagateContext { get; init; } = true;

    /// <summary>Whether injected stores, jobs, workflows and timers join the current transaction.</summary>
    public bool JoinServices { get; init; } = true;

    /// <summary>Maximum size of a partition's change log. Null if only a quota limits the size.</summary>
    public long? ChangeLogBytesMax { get; init; }

    /// <summary>Time for which the change log keeps a commit. Null for no limit.</summary>
    public TimeSpan? ChangeLogRetention { get; init; }

    /// <summary>Time for which a starting node waits for another process to release its folder.</summary>
    public TimeSpan DataFolderLockTimeout { get; init; } = TimeSpan.FromSeconds(100);

    /// <summary>Whether the unfiltered list of timers omits the waits of workflows.</summary>
    public bool HideWorkflowTimers { get; init; } = true;

    /// <summary>Whether cancelling a workflow cancels its running steps and skips the next ones.</summary>
    public bool InterruptCancelledSteps { get; init; }

    /// <summary>Whether steps run after a semaphore or WhenAny has hidden a cancellation.</summary>
    public bool ResumeCancelledBranches { get; init; }

    /// <summary>Whether the events of all keys count toward one backlog limit of their app.</summary>
    public bool SharedBacklog { get; init; }

    /// <summary>Whether lenient binding also refuses to start a workflow without its input.</summary>
    public bool RequireWorkflowInput { get; init; }

    /// <summary>Whether the web server's limit also applies to a function with its own limit.</summary>
    public bool KeepServerBodyLimit { get; init; }

    /// <summary>Whether custom runtimes of 1.0.0 get no extra time at deadlines and unloads.</summary>
    public bool InterruptAllRuntimes { get; init; }

    /// <summary>Whether declarations that an endpoint would ignore stop the host.</summary>
    public bool StrictEndpoints { get; init; } = true;

    /// <summary>Whether another cluster name or a missing schema stops the host.</summary>
    public bool RefuseClusterAliases { get; init; } = true;

    /// <summary>Whether doubtful settings and unreadable apps stop the host.</summary>
    public bool StrictStartup { get; init; } = true;

    /// <summary>Whether all attributes of delegates, overridden methods and interfaces apply.</summary>
    public bool ApplyAllAttributes { get; init; } = true;

    /// <summary>Whether a host that cannot reach the only other host is ready to replace it.</summary>
    public bool StandByWhenIsolated { get; init; } = true;

    /// <summary>Whether a new version gets only its share, and a host loads before it is ready.</summary>
    public bool GradualUpdates { get; init; } = true;

    /// <summary>Whether a host with a database leaves its copies of partitions for its next start.</summary>
    public bool KeepLocalCopies { get; init; } = true;

    /// <summary>Whether tools check origins, and are cancelled as their protocol version defines.</summary>
    public bool StrictTools { get; init; } = true;

    /// <summary>Whether conventions that can fail a probe apply to the health checks.</summary>
    public bool RestrictHealthChecks { get; init; }

    /// <summary>Whether only the members of an input are validated.</summary>
    public bool SkipObjectValidation { get; init; }

    /// <summary>Whether functions ignore the database's default isolation level.</summary>
    public bool ReadCommittedSql { get; init; }

    /// <summary>Whether every pool keeps connections for other keys.</summary>
    public bool ReserveSqlConnections { get; init; } = true;

    /// <summary>Whether a function's DbContext takes its connection at its first use.</summary>
    public bool ConnectContextsLate { get; init; } = true;

    /// <summary>Whether a run saves its DbContext, and commits nothing after a rollback.</summary>
    public bool CompleteContexts { get; init; } = true;

    /// <summary>Whether an unused node connects to its database only after the hosted services.</summary>
    public bool JoinAfterHostedServices { get; init; } = true;

    /// <summary>Whether transactions are labelled although the host has an application name.</summary>
    public bool LabelSqlTransactions { get; init; } = true;

    /// <summary>Whether transactions are marked without private members of the driver.</summary>
    public bool MarkSqlBySavepoint { get; init; } = true;

    /// <summary>Whether a data folder in the content root is a finding of the node's checks.</summary>
    public bool CheckContentRoot { get; init; } = true;

    /// <summary>Whether failing steps raise alerts, and the test host throws for failed workflows.</summary>
    public bool ReportFailedWorkflows { get; init; } = true;

    /// <summary>Whether the context of a cancelled invocation throws like that of an ended one.</summary>
    public bool TreatCancelledAsEnded { get; init; }
}
