using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// Updates the stored timers of an app to match the timers that the deployed version declares. New
/// and changed timers are set, and removed ones are deleted. Unchanged timers keep their next
/// occurrence. Timers that were suspended for a missing function or a pause are resumed.
/// </summary>
internal sealed class TimerSetup(DeadlineParts parts)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Gate _gate = new(concurrency: 1, queueMax: int.MaxValue);
    private readonly ConcurrentDictionary<PartitionId, bool> _arrived = new();
    private readonly ConcurrentDictionary<string, bool> _watched = new(StringComparer.Ordinal);
    private volatile bool _started;

    /// <summary>
    /// Sets up the timers of all deployed apps. If the setup fails for an app, it is retried in the
    /// background.
    /// </summary>
    public async Task StartAsync()
    {
        _started = true;
        var stored = parts.Local.Partitions.ToLookup(partition => partition.App);
        foreach (var app in parts.Catalog.Current.Apps.Keys.Order(StringComparer.Ordinal))
        {
            // A partition that arrives later starts the setup of its app.
            var isNeeded =
                stored.Contains(app)
                || MayDeclareTimers(app)
                || parts.Remote?.StoresDeclarationsOf(app) == true;
            if (isNeeded && !await TrySetUpAsync(app, stored[app].Where(parts.IsServed)))
            {
                parts.Tasks.Start(() => RetryAsync(app));
            }
        }
    }

    /// <summary>Called when another version of an app was deployed.</summary>
    public void OnDeployed(string app)
    {
        // Skip apps without timers. The first call often follows right after a deployment, and an
        // unnecessary timer setup would delay the call.
        if (_started && HasTimers(app))
        {
            parts.Tasks.Start(() => RetryAsync(app));
        }
    }

    /// <summary>
    /// Lets the next setup restore the alarms of timers that the former owner could not read.
    /// </summary>
    public void OnArrived(PartitionId partition) => _arrived[partition] = true;

    /// <summary>Called when a pause has ended. Null stands for all apps.</summary>
    public void OnResumed(string? app)
    {
        var apps = parts
            .Local.Partitions.Select(partition => partition.App)
            .Where(name => name == (app ?? name));
        foreach (var name in apps.Distinct().Order(StringComparer.Ordinal))
        {
            OnDeployed(name);
        }
    }

    /// <summary>
    /// Returns whether an app may have timers. Returns false only for a deployed app that declares no
    /// timers, and whose timers this node neither owns nor stores.
    /// </summary>
    private bool HasTimers(string app) =>
        MayDeclareTimers(app)
        || parts.Engine.PartitionsOf(app).Count > 0
        || parts.Remote?.StoresDeclarationsOf(app) == true;

    private bool MayDeclareTimers(string app) =>
        !parts.Catalog.Current.Apps.TryGetValue(app, out var deployed)
        || deployed.Manifest.Functions.Any(function => function.Timer is not null);

    private Task<bool> RetryAsync(string app) =>
        new BackgroundLoop(parts.Tasks, RetryDelay, TimerWork.TimerSetup, app).RunAsync(async () =>
            await TrySetUpAsync(app, stored: null) ? Round.Done : Round.Retry
        );

    /// <param name="app">Name of the app.</param>
    /// <param name="stored">The app's partitions that this node serves. Null to find them.</param>
    private async ValueTask<bool> TrySetUpAsync(string app, IEnumerable<PartitionId>? stored)
    {
        await _gate.EnterAsync(CancellationToken.None);
        try
        {
            if (
                !parts.Catalog.Current.Apps.TryGetValue(app, out var deployed)
                && parts.Remote is null
            )
            {
                return true;
            }

            var done = deployed is null || await DeclareAsync(deployed.Manifest);
            stored ??= parts.Engine.PartitionsOf(app);
            foreach (var partition in stored.OrderBy(partition => partition.Number))
            {
                done &= await ResumeAsync(partition);
                if (done)
                {
                    _arrived.TryRemove(partition, out _);
                }
            }

            Failpoints.Hit(Failpoint.TimersSetUp);
            return done;
        }
        catch (StorageException failure)
        {
            if (!parts.Tasks.IsStopping)
            {
                Log.SetupFailed(parts.Logger, failure, app);
                parts.Tasks.Health.Fail(TimerWork.TimerSetup, app, failure.Message);
            }

            return false;
        }
        finally
        {
            _gate.Exit();
        }
    }

    private async ValueTask<bool> DeclareAsync(AppManifest manifest)
    {
        var home = new PartitionId(manifest.Name, 0);
        var isLocal = parts.IsLocal(home);
        if (!isLocal && parts.Remote?.StoresDeclarationsOf(manifest.Name) != true)
        {
            return true;
        }

        if (!isLocal && MayDeclareTimers(manifest.Name))
        {
            Watch(manifest.Name);
        }

        if (isLocal && !parts.IsServed(home))
        {
            // The app's partition is not available yet, so set up the timers later. Do not wait here:
            // an outage of the cluster's metadata would then keep the node from starting.
            return false;
        }

        var declared = manifest
            .Functions.Where(function => function.Timer is not null)
            .Where(function => !function.FormerNames.Add(function.Name).Any(IsOfOtherProgram))
            .ToDictionary(
                function => function.Name,
                function => new TimerRecord
                {
                    Function = function.Name,
                    When = function.Timer!,
                    Program = parts.Remote?.Program,
                },
                StringComparer.Ordinal
            );
        var commit = new Commit();
        await foreach (var entry in TimerScan.ReadAsync(parts.Engine, home, "timer/d/"))
        {
            var name = TimerKeys.NameOf(entry.Key.Span);
            var stored = TimerRecord.Decode(entry.Value.Span);
            if (!declared.TryGetValue(name, out var wanted))
            {
                if (IsOfOtherProgram(name) || IsOfAbsentProgram(home.App, stored))
                {
                    continue;
                }

                if (
                    FindCurrentName(manifest, name) is { } renamed
                    && declared.Remove(renamed, out wanted)
                )
                {
                    Rename(commit, home.App, entry, renamed, wanted);
                }
                else
                {
                    TimerOwner.End(commit, home.App, entry.Key.Span);
                }

                TimerChange.Delete(commit, entry.Key.Utf8.ToArray());
            }
            else if (stored?.IsSameAs(wanted) == true)
            {
                declared.Remove(name);
                Renew(commit, entry, stored, wanted);
            }
            else
            {
                TimerOwner.End(commit, home.App, entry.Key.Span);
            }
        }

        foreach (var (name, timer) in declared.OrderBy(item => item.Key, StringComparer.Ordinal))
        {
            var key = TimerKeys.TimerOf(name, isDeclared: true);
            TimerChange.Set(commit, key, timer, parts.NowMs);
        }

        return await CommitAsync(home, commit);

        bool IsOfOtherProgram(string function) =>
            parts.Remote?.IsTimerOfOtherProgram(new(manifest.Name, function)) == true;
    }

    /// <summary>Returns whether a timer waits for another program, whose hosts may be restarting.</summary>
    private bool IsOfAbsentProgram(string app, TimerRecord? timer) =>
        timer is { Program: { } program }
        && parts.Remote is { } remote
        && program != remote.Program
        && !parts.Catalog.Current.TryFind(app, timer.Function, out _)
        && parts.NowMs - timer.NextMs < TimerLimits.AbsentProgramRetention.TotalMilliseconds;

    /// <summary>Stores the spelling and the program of an unchanged timer, if they differ.</summary>
    private static void Renew(Commit commit, KvEntry entry, TimerRecord stored, TimerRecord wanted)
    {
        var renewed = stored.RenewedBy(wanted).Encode();
        if (!renewed.AsSpan().SequenceEqual(stored.Encode()))
        {
            commit.RequireRevision(entry.Key.Span, entry.Number, KeyArea.System);
            commit.Put(entry.Key.Span, renewed, KeyArea.System);
        }
    }

    /// <summary>
    /// Repeats the setup while another node owns the timers of an app. That node deletes the timers if it
    /// has not seen this node yet, or runs an earlier release.
    /// </summary>
    private void Watch(string app)
    {
        if (!_watched.TryAdd(app, true))
        {
            return;
        }

        parts.Tasks.Recheck(async () =>
        {
            _watched.TryRemove(app, out _);
            if (parts.Remote!.StoresDeclarationsOf(app))
            {
                await RetryAsync(app);
            }

            return false;
        });
    }

    /// <summary>
    /// Returns the current name of the function that was formerly called <paramref name="name"/>.
    /// Null if no function had that name.
    /// </summary>
    private static string? FindCurrentName(AppManifest manifest, string name) =>
        manifest.Functions.FirstOrDefault(function => function.FormerNames.Contains(name))?.Name;

    /// <summary>
    /// Stores the timer of a renamed function. The timer keeps its next occurrence if its schedule
    /// has not changed.
    /// </summary>
    private void Rename(Commit commit, string app, KvEntry old, string name, TimerRecord wanted)
    {
        var key = TimerKeys.TimerOf(name, isDeclared: true);
        if (
            TimerRecord.Decode(old.Value.Span) is { } known
            && (known with { Function = name }).IsSameAs(wanted)
        )
        {
            TimerChange.Move(commit, key, known.RenewedBy(wanted) with { Function = name });
        }
        else
        {
            TimerChange.Set(commit, key, wanted, parts.NowMs);

            TimerOwner.End(commit, app, old.Key.Span);
        }
    }

    private async ValueTask<bool> ResumeAsync(PartitionId partition)
    {
        var marker = await ReadAsync(partition, TimerKeys.Suspended);
        if (!marker.Found && !_arrived.ContainsKey(partition))
        {
            return true;
        }

        var (commit, hasSuspended) = (new Commit(), false);
        await foreach (var entry in TimerScan.ReadAsync(parts.Engine, partition, "timer/"))
        {
            if (TimerRecord.Decode(entry.Value.Span) is not { } timer)
            {
                hasSuspended = true;
                continue;
            }

            if (!(marker.Found || (!timer.Context.IsEmpty && timer.NextMs <= parts.NowMs)))
            {
                continue;
            }

            var alarm = TimerKeys.AlarmOf(entry.Key.Span);
            if (marker.Found && parts.Rules.Holds(partition.App, entry.Key.Span, timer))
            {
                hasSuspended = true;
            }
            else if (!(await ReadAsync(partition, alarm)).Found)
            {
                // The timer can fire in the meantime, and its next alarm must not be overwritten.
                commit.RequireRevision(entry.Key.Span, entry.Number, KeyArea.System);
                commit.PutUntil(alarm, default, timer.NextMs, KeyArea.System);
            }

            if (commit.OperationCount >= TimerLimits.ExpiriesPerCommit)
            {
                if (!await CommitAsync(partition, commit))
                {
                    return false;
                }

                commit = new Commit();
            }
        }

        // Delete the marker that indicates suspended timers in the partition. The revision check
        // keeps the marker if another timer was suspended in the meantime.
        if (marker.Found && !hasSuspended)
        {
            commit.DeleteIfRevision(TimerKeys.Suspended, marker.Number, KeyArea.System);
        }

        return await CommitAsync(partition, commit);
    }

    private ValueTask<KvRead> ReadAsync(PartitionId partition, byte[] key) =>
        parts.Engine.GetAsync(
            partition,
            new KvKey(key),
            ReadOptions.System,
            new System.Buffers.ArrayBufferWriter<byte>(),
            CancellationToken.None
        );

    private async ValueTask<bool> CommitAsync(PartitionId partition, Commit commit)
    {
        if (commit.OperationCount == 0)
        {
            return true;
        }

        var result = await parts.Commits.CommitAsync(
            partition.App,
            partition,
            commit,
            default,
            CancellationToken.None
        );
        if (
            result.Status is not (CommitStatus.Committed or CommitStatus.ConditionFailed)
            && result.Code != FailureCode.Repartitioned
        )
        {
            Log.SetupRefused(parts.Logger, partition, result.Reason);
            parts.Tasks.Health.Fail(
                TimerWork.TimerSetup,
                partition.App,
                result.Reason ?? $"{result.Status}"
            );
        }

        return result.IsCommitted;
    }
}
