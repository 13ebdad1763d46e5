using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Schedules;
using Waverless.Workflows;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Checks a setting of <see cref="FunctionBuilder"/>, and returns the manifest with that setting. Throws
/// <see cref="ArgumentException"/> for an invalid value.
/// </summary>
internal readonly struct ManifestEditor(FunctionAddress address, FunctionManifest manifest)
{
    public FunctionManifest AddHttp(HttpVerb verb, string? route)
    {
        if (!Enum.IsDefined(verb))
        {
            var verbs = string.Join(", ", Enum.GetNames<HttpVerb>());
            throw Invalid($"'{verb}' is not an HTTP method; expected one of {verbs}.");
        }

        var trigger = new HttpTrigger(verb, CallKind.Indirect) { Route = route };
        return manifest with { Http = Include(manifest.Http, trigger) };
    }

    public FunctionManifest AddTrigger(KeyTrigger trigger) =>
        manifest with
        {
            Triggers = Include(manifest.Triggers, trigger),
        };

    public FunctionManifest AddTimer(FunctionTimer timer)
    {
        ArgumentNullException.ThrowIfNull(timer);
        if (timer.FindDateError() is { } error)
        {
            throw Invalid(error);
        }

        return manifest.Timer is null
            ? manifest with
            {
                Timer = timer,
            }
            : throw Invalid("It has two timers; expected one.");
    }

    public FunctionManifest AddDeadLetters(string[] functions)
    {
        ArgumentNullException.ThrowIfNull(functions);
        var all = manifest.DeadLettersOf ?? [];
        foreach (var function in functions)
        {
            all = all.Add(Resolve(function, "It handles failures of"));
        }

        return manifest with
        {
            DeadLettersOf = all,
        };
    }

    public FunctionManifest AddReceiver(string function) =>
        manifest with
        {
            Sends = Include(manifest.Sends, Resolve(function, "It sends to")),
        };

    public FunctionManifest Grant(
        KeyPattern pattern,
        KeyOperations operations,
        int? partition = null
    )
    {
        var grants = manifest.Kvs;
        for (var i = 0; i < grants.Length; i++)
        {
            if (grants[i].Pattern.Equals(pattern))
            {
                var wider = grants[i] with
                {
                    Operations = grants[i].Operations | operations,
                    PartitionPlaceholder = partition ?? grants[i].PartitionPlaceholder,
                };
                return manifest with { Kvs = grants.SetItem(i, wider) };
            }
        }

        return manifest with
        {
            Kvs = grants.Add(new(pattern, operations) { PartitionPlaceholder = partition }),
        };
    }

    public FunctionManifest AddSensitive(string[] fields)
    {
        ArgumentNullException.ThrowIfNull(fields);
        return Array.Exists(fields, string.IsNullOrWhiteSpace)
            ? throw Invalid("The name of a sensitive field must not be empty.")
            : manifest with
            {
                Sensitive = [.. manifest.Sensitive.Union(fields)],
            };
    }

    public FunctionManifest AddFormerNames(string[] names)
    {
        ArgumentNullException.ThrowIfNull(names);
        foreach (var name in names)
        {
            if (NameRules.RefuseFunction(name) is { } reason)
            {
                throw Invalid($"The former name '{name}' {reason}; expected {NameRules.Expected}.");
            }

            if (name == address.Function)
            {
                throw Invalid($"The former name '{name}' must differ from the current name.");
            }
        }

        return manifest with
        {
            FormerNames = [.. manifest.FormerNames, .. names],
        };
    }

    public FunctionManifest SetContentType(string mediaType)
    {
        ArgumentNullException.ThrowIfNull(mediaType);
        return ContentTypeSyntax.IsValid(mediaType)
            ? manifest with
            {
                ContentType = mediaType,
            }
            : throw Invalid(
                $"'{mediaType}' is not a media type; expected {ContentTypeSyntax.Expected}."
            );
    }

    public FunctionManifest SetAffinity(string[] tags, int? nodesMax, int[] nodeIds)
    {
        CheckRange("number of tags", tags.Length, 0, AffinityReader.TagsMax);
        CheckRange(
            "number of nodes",
            nodesMax ?? Math.Max(1, nodeIds.Length),
            1,
            AffinityReader.NodesMax
        );
        if (Array.Find(tags, tag => NameRules.RefuseFunction(tag) is not null) is { } invalid)
        {
            throw Invalid($"The tag '{invalid}' is not valid; expected {NameRules.Expected}.");
        }

        if (nodeIds.Length > 0 && (nodesMax is not null || nodeIds.Min() < 0))
        {
            throw Invalid(
                "Its affinity is not valid; expected either a number of nodes or their ids."
            );
        }

        return manifest with
        {
            Affinity = new()
            {
                Tags = [.. tags.Distinct()],
                NodesMax = nodesMax,
                NodeIds = [.. nodeIds.Distinct()],
            },
        };
    }

    public FunctionManifest SetTimeout(TimeSpan timeout)
    {
        if (timeout < FunctionLimits.TimeoutMin || timeout > FunctionLimits.TimeoutMax)
        {
            throw Invalid($"The timeout {timeout} is out of range; expected 1 ms to 24 h.");
        }

        return manifest with
        {
            Limits = manifest.Limits with { Timeout = timeout },
        };
    }

    public FunctionManifest SetConcurrency(int invocations)
    {
        CheckRange("concurrency", invocations, 1, FunctionLimits.ConcurrencyMax);
        return manifest with { Limits = manifest.Limits with { Concurrency = invocations } };
    }

    public FunctionManifest Add(LimitUse use) =>
        use.FindError(manifest.LimitedBy) is { } error
            ? throw Invalid(error)
            : manifest with
            {
                LimitedBy = manifest.LimitedBy.Add(use),
            };

    public FunctionManifest SetQueue(int invocations)
    {
        CheckRange("queue", invocations, 0, FunctionLimits.QueueMax);
        return manifest with { Limits = manifest.Limits with { Queue = invocations } };
    }

    public FunctionManifest SetBacklogPerKey(int events)
    {
        CheckRange("backlog per key", events, 1, FunctionLimits.BacklogPerKeyMax);
        return manifest with { Limits = manifest.Limits with { BacklogPerKey = events } };
    }

    public FunctionManifest SetBody(long bytes)
    {
        CheckRange("body", bytes, 0, FunctionLimits.BodyMax);
        return manifest with { Limits = manifest.Limits with { Body = bytes } };
    }

    public FunctionManifest SetBatch(int events, TimeSpan within)
    {
        CheckRange("batch", events, 1, FunctionBatch.EventsMax);
        if (within < TimeSpan.Zero || within > FunctionBatch.WithinMax)
        {
            throw Invalid($"The batch delay {within} is out of range; expected 0 s to 1 min.");
        }

        return manifest with
        {
            Batch = events > 1 ? new FunctionBatch(events, within) : null,
        };
    }

    /// <summary>Sets the retry rule of one class of errors, or of all errors if the class is null.</summary>
    public FunctionManifest SetRetry(
        ErrorClass? error,
        int? attempts,
        TimeSpan? first,
        TimeSpan? longest,
        RetryJitter? jitter
    )
    {
        if (error is < ErrorClass.Failed or > ErrorClass.BadPayload)
        {
            throw Invalid($"Errors of the class '{error}' cannot be retried.");
        }

        CheckRange("number of attempts", attempts ?? 1, 1, RetryRule.AttemptsMost);
        CheckDelay(first);
        CheckDelay(longest);
        var rule = new RetryRule
        {
            Attempts = attempts,
            First = first,
            Longest = longest,
            Jitter = jitter,
        };
        var retry = manifest.Retry;
        return error is { } one
            ? manifest with
            {
                Retry = retry with { On = retry.On.SetItem(one, rule) },
            }
            : manifest with
            {
                Retry = retry with { Always = rule },
            };
    }

    /// <summary>
    /// Marks the function as a workflow. A workflow is started and resumed by messages.
    /// </summary>
    public FunctionManifest SetWorkflow()
    {
        if (manifest.Commit == CommitMode.Immediate || manifest.Batch is not null)
        {
            throw Invalid(
                "A workflow commits its progress together with each message; expected neither "
                    + "Commit(CommitMode.Immediate) nor Batch."
            );
        }

        return manifest with
        {
            IsWorkflow = true,
            Traits = WorkflowTraits.Value,
            Messages = true,
        };
    }

    public CommitMode Defined(CommitMode mode) =>
        Defined(mode, "a commit mode; expected Atomic or Immediate");

    public IsolationMode Defined(IsolationMode mode) =>
        Defined(mode, "an isolation mode; expected Serializable or Snapshot");

    public PoisonPolicy Defined(PoisonPolicy policy) =>
        Defined(policy, "a valid policy; expected DeadLetter or Park");

    public HistoryMode Defined(HistoryMode mode) =>
        Defined(mode, "a history mode; expected Off, Metadata or Full");

    public string Route(string route)
    {
        ArgumentNullException.ThrowIfNull(route);
        return RouteSyntax.Read(route, out _) is { } reason
            ? throw Invalid(
                $"The route '{route}' {reason}; expected a route such as 'orders/{{id:int}}'."
            )
            : route;
    }

    public FunctionTimer ParseTimer(
        string schedule,
        CronDialect dialect,
        string zone,
        MisfirePolicy misfire
    )
    {
        ArgumentNullException.ThrowIfNull(schedule);
        ArgumentNullException.ThrowIfNull(zone);
        if (!CronSyntax.TryFindZone(zone, out _, out var reason))
        {
            throw Invalid(reason);
        }

        Defined(misfire, "a misfire policy; expected Last, Skip or All");
        Defined(dialect, "a cron dialect; expected Waverless, Hangfire, Quartz or Crontab");
        if (dialect != CronDialect.Unspecified)
        {
            return FunctionTimer.TryByCron(schedule, dialect, zone, out var cron, out reason)
                ? cron with
                {
                    Misfire = misfire,
                }
                : throw Invalid(reason);
        }

        var timer =
            TimerSyntax.Parse(schedule, zone)
            ?? throw Invalid(
                TimerSyntax.FindCronError(schedule)
                    ?? $"The timer '{schedule}' is not valid; expected {TimerSyntax.Expected}."
            );
        return timer with { Misfire = misfire };
    }

    public KeyTemplate Parse(string pattern)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        return KeyTemplate.TryParse(pattern, out var parsed, out var reason)
            ? parsed
            : throw Invalid(
                $"The key pattern '{pattern}' {reason}; expected a pattern such as 'orders_{{}}'."
            );
    }

    public ArgumentException Invalid(string reason) =>
        new($"The function '{address}' cannot be added. {reason}");

    private static ImmutableArray<T> Include<T>(ImmutableArray<T> items, T item) =>
        items.Contains(item) ? items : items.Add(item);

    private T Defined<T>(T value, string expected)
        where T : struct, Enum =>
        Enum.IsDefined(value) ? value : throw Invalid($"'{value}' is not {expected}.");

    private void CheckDelay(TimeSpan? pause)
    {
        if (pause < RetryRule.PauseMin || pause > RetryRule.PauseMax)
        {
            throw Invalid($"The retry delay {pause} is out of range; expected 1 ms to 24 h.");
        }
    }

    private FunctionAddress Resolve(string function, string what)
    {
        ArgumentNullException.ThrowIfNull(function);
        var text = function.Contains('/', StringComparison.Ordinal)
            ? function
            : $"{address.App}/{function}";
        return FunctionAddress.TryParse(text, out var target)
            ? target
            : throw Invalid(
                $"{what} '{function}', which is not a function address; expected "
                    + "'app/function', or the name of a function of the same app."
            );
    }

    private void CheckRange(string what, long value, long min, long max)
    {
        if (value < min || value > max)
        {
            throw Invalid($"The {what} setting {value} is out of range; expected {min} to {max}.");
        }
    }
}
