using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Tenancy;

namespace Waverless.Timers;

/// <summary>A timer that a batch sets, or deletes if <see cref="Timer"/> is null.</summary>
internal sealed record TimerChange(string Name, NamedTimer? Timer) : RecordChange(Name)
{
    public override string Kind => "timer";

    /// <inheritdoc cref="TimerRecord.Group"/>
    public TimerGroup? Group { get; init; }

    /// <inheritdoc cref="TimerRecord.Program"/>
    public string? Program { get; init; }

    public override PlannedRun? Starts =>
        Timer is null ? null : new(Timer.Function, Timer.Payload, Repeats: Timer.When.At is null);

    public override ReadOnlyMemory<byte>[] GetContent() =>
        [Encoding.UTF8.GetBytes($"{Timer?.Function} {Timer?.When}"), Timer?.Payload ?? default];

    public override CommitResult? AppendTo(Commit commit, in RecordWriter writer)
    {
        var (catalog, app, key, context, nowMs) = writer;
        var (name, timer) = this;
        var scope = catalog.Apps.GetValueOrDefault(app) is { Partitions.IsKeyed: true }
            ? key
            : null;
        var hasTenants = catalog.Apps.GetValueOrDefault(app)?.Manifest.Tenancy is not null;
        if (hasTenants && (context.Baggage.Tenant ?? key) != key)
        {
            return CommitResult.Rejected(
                CommitRejection.NotDeliverable,
                $"A function across tenants cannot change the timer '{name}' of a tenant in its "
                    + "transaction. Use ITimers.OutsideTransaction(), or send a message."
            );
        }

        if (hasTenants && scope != key)
        {
            // Until then, the timers of all tenants have the same prefix.
            return CommitResult.Rejected(
                CommitRejection.Unavailable,
                $"The timer '{name}' cannot be changed until app '{app}' is partitioned by "
                    + "tenant. Try again after all hosts have been updated."
            );
        }

        var tenant = hasTenants ? null : context.Baggage.CarriedTenant;
        var fullName = TimerNames.Stored(name, tenant);
        var stored = TimerKeys.TimerOf(fullName, scope);
        if (TimerNames.SharedKeyOf(stored, tenant) is { } shared)
        {
            Delete(commit, shared);
        }

        if (timer is null)
        {
            Delete(commit, stored);
            return null;
        }

        if (Encoding.UTF8.GetByteCount(fullName) > TimerLimits.NameBytesMax)
        {
            return CommitResult.Rejected(
                CommitRejection.TooLarge,
                $"The timer '{name}' was not set. With its tenant, the name exceeds "
                    + $"{TimerLimits.NameBytesMax} bytes. Use a shorter name."
            );
        }

        if (tenant is null && !TimerNames.IsShared(name))
        {
            return CommitResult.Rejected(
                CommitRejection.NotDeliverable,
                $"The timer '{name}' belongs to a tenant. Set the timer in a scope of that tenant."
            );
        }

        if (!catalog.TryFind(app, timer.Function, out var function))
        {
            return CommitResult.Rejected(
                CommitRejection.UnknownFunction,
                $"The timer '{name}' starts '{app}/{timer.Function}', which is not deployed."
                    + FunctionSpelling.Hint(
                        catalog.Apps.GetValueOrDefault(app)?.Manifest,
                        timer.Function
                    )
            );
        }

        var found = WorkKeys.Find(
            function,
            given: null,
            timer.Payload.Span,
            key,
            context.Named(FairnessKey)
        );
        if (found.Error is { } error)
        {
            return CommitResult.Rejected(
                CommitRejection.NotDeliverable,
                $"The timer '{name}' was not set. {WorkKeys.Invalid(function, error)}"
            );
        }

        if (
            (
                function.NeedsTenant()
                || function is { Manifest.PartitionBy: not null, App.Partitions.IsKeyed: true }
            ) && found.Key is null
        )
        {
            return CommitResult.Rejected(
                CommitRejection.NotDeliverable,
                WorkKeys.Missing(function, $"Set the timer '{name}' with ITimers.ForKey.")
            );
        }

        var record = new TimerRecord
        {
            Function = timer.Function,
            When = timer.When,
            Payload = timer.Payload,
            PartitionKey = scope ?? RecordedKey(function.App, timer, key),
            Group = Group,
            Program = Program,
            Context = function.ContextFor(context.Named(FairnessKey), key).For(scope).Lasting,
        };
        Set(commit, stored, record, nowMs);
        return null;
    }

    /// <summary>Returns the partition and the partition key of a timer's events.</summary>
    public static (PartitionId Home, string? Key) PlaceOf(
        CatalogSnapshot catalog,
        PartitionId from,
        TimerRecord timer
    )
    {
        var (partitionKey, home) = (timer.PartitionKey, from);
        if (
            catalog.TryFind(from.App, timer.Function, out var function)
            && function.App.Manifest.IsKeyed
        )
        {
            // The function can have another key than the timer, or none. An occurrence keeps its tenant.
            partitionKey = timer.Due is null
                ? WorkKeys.Of(function, timer.Payload.Span, partitionKey)
                : partitionKey;
            home = function.App.Partitions is { IsKeyed: true } layout
                ? layout.IdOfValue(partitionKey)
                : from;
        }

        return (home, partitionKey);
    }

    // Earlier releases, which can run an app without keys, would suspend a cron timer with a key.
    private static string? RecordedKey(DeployedApp app, NamedTimer timer, string? key) =>
        key is null || app.Manifest.IsKeyed ? key
        : app.Declared.Count > 1 && timer.When.Cron is null ? PartitionKeyText.Display(key)
        : null;

    /// <summary>Stores a timer with its first occurrence.</summary>
    public static void Set(Commit commit, byte[] key, TimerRecord timer, long nowMs)
    {
        if (!TimerSchedule.TryCreate(timer.When, out var schedule, out _))
        {
            Move(commit, key, timer with { NextMs = nowMs, IsUnscheduled = true });
        }
        else
        {
            var first = timer.OnlyMs ?? schedule.First(nowMs)!.Value;
            Move(commit, key, timer with { NextMs = first, IsUnscheduled = false });
        }
    }

    /// <summary>
    /// Stores a timer with its next occurrence. Also stores the timer's alarm, a key that expires at
    /// that time.
    /// </summary>
    public static void Move(Commit commit, byte[] key, TimerRecord timer)
    {
        commit.Put(key, timer.Encode(), KeyArea.System);
        commit.PutUntil(TimerKeys.AlarmOf(key), default, timer.NextMs, KeyArea.System);
    }

    /// <summary>Deletes a timer and its alarm, the key whose expiry fires the timer.</summary>
    public static void Delete(Commit commit, byte[] key)
    {
        commit.Delete(key, KeyArea.System);
        commit.Delete(TimerKeys.AlarmOf(key), KeyArea.System);
    }
}
