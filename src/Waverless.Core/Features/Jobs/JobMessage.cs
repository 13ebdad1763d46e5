using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Jobs;

/// <summary>Creates the messages that run jobs.</summary>
internal static class JobMessage
{
    /// <summary>Returns the id for a new job.</summary>
    /// <param name="catalog">Deployed apps.</param>
    /// <param name="jobs">Generates the unique part of the id.</param>
    /// <param name="app">
    /// App of the sender, used if <paramref name="function"/> has no app name. Null if there is none.
    /// </param>
    /// <param name="function">Function of the job.</param>
    /// <param name="options">Options of the job.</param>
    /// <param name="payload">Payload of the job. Empty if it is not known yet.</param>
    /// <param name="inherited">Partition key of the sender. Null if it has none.</param>
    /// <param name="sender">Context of the sender, which has the tenant.</param>
    /// <exception cref="ArgumentException">The address or a key is invalid.</exception>
    public static JobId NewId(
        CatalogSnapshot catalog,
        IJobKeySource jobs,
        string? app,
        string function,
        JobOptions options,
        ReadOnlyMemory<byte> payload = default,
        string? inherited = null,
        in WorkContext sender = default
    )
    {
        var message = Message.Create(function, payload, options.ToMessage());
        var target = message.Resolve(
            app
                ?? (
                    message.Target.App.Length > 0
                        ? ""
                        : throw new ArgumentException(
                            $"'{function}' is not the address of a function; expected 'app/function'.",
                            nameof(function)
                        )
                )
        );
        var key = jobs.NewKey();
        if (jobs.Rules.Refuse(target, options) is { } refused)
        {
            throw new ArgumentException(refused.Reason);
        }

        message = message.Bind(catalog, app ?? target.App, inherited, sender);
        key = JobId.KeyFor(message.ContextWith(catalog, target.App, sender).Baggage.Tenant, key);
        return new JobId(key, (message with { Spread = key }).PartitionIn(catalog, target.App));
    }

    /// <summary>Creates the message of a job.</summary>
    /// <exception cref="ArgumentException">The id, an address, a key or the delay is invalid.</exception>
    public static Message Create(
        JobId id,
        string function,
        ReadOnlyMemory<byte> payload,
        JobOptions options
    )
    {
        options = PredecessorMark.Add(id, options);
        var message = Message.Create(function, payload, Schedule(id, options));
        var target = message.Resolve(id.Home.App);
        return target.App == id.Home.App
            ? message with
            {
                Target = target,
                Home = id.Home,
                Tag = JobTag.Of(id.Key, id.Home.App, options) with
                {
                    Details = new() { StartedBy = JobOrigin.OfCaller() },
                },
            }
            : throw new ArgumentException(
                $"The id '{id}' was created for a function of the app '{id.Home.App}', not for "
                    + $"'{target}'.",
                nameof(id)
            );
    }

    private static MessageOptions Schedule(JobId id, JobOptions options)
    {
        if (options.DueAt is not { } due)
        {
            return options.ToMessage();
        }

        if (options.Delay != TimeSpan.Zero)
        {
            throw new ArgumentException(
                "A job cannot have both Delay and DueAt; omit one.",
                nameof(options)
            );
        }

        // A job never runs early, so a fraction of a millisecond is rounded up.
        var fraction = due.UtcTicks % TimeSpan.TicksPerMillisecond;
        var dueMs = Math.Max(1, due.ToUnixTimeMilliseconds() + (fraction > 0 ? 1 : 0));
        var delay = TimeSpan.FromMilliseconds(Math.Max(1, dueMs - id.CreatedMs));
        return delay <= MessageLimits.DelayMax
            ? options.ToMessage() with
            {
                Delay = delay,
                DueMs = dueMs,
            }
            : throw new ArgumentOutOfRangeException(
                nameof(options),
                $"DueAt is {due:O}; expected a time within {MessageLimits.DelayDaysMax} days. For a later "
                    + "time, set a timer with FunctionTimer.Once."
            );
    }
}

/// <summary>Supplies the keys of new jobs, and the rules that can refuse a job. Thread-safe.</summary>
internal interface IJobKeySource
{
    JobRules Rules { get; }

    /// <summary>Returns the unique part of a new job id.</summary>
    string NewKey();
}
