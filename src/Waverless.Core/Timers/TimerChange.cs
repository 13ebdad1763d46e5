using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>A timer that a batch sets, or deletes if <see cref="Timer"/> is null.</summary>
internal readonly record struct TimerChange(string Name, NamedTimer? Timer)
{
    /// <summary>
    /// Returns a rejected commit result if the timer's function is not deployed. Otherwise, returns
    /// null.
    /// </summary>
    public CommitResult? Validate(CatalogSnapshot catalog, string app) =>
        Timer is { } timer && !catalog.TryFind(app, timer.Function, out _)
            ? CommitResult.Rejected(
                CommitRejection.UnknownFunction,
                $"The timer '{Name}' starts '{app}/{timer.Function}', which is not deployed."
            )
            : null;

    /// <summary>Returns whether a commit writes timers that were set by code.</summary>
    public static bool IsIn(Commit commit)
    {
        if (commit.SystemCount == 0)
        {
            return false;
        }

        var reader = commit.Read();
        while (reader.TryRead(out var o))
        {
            if (
                o is { Tag: CommitTag.Put, Area: KeyArea.System }
                && TimerKeys.IsTimer(o.Key)
                && !TimerKeys.IsDeclared(o.Key)
            )
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Adds the change to a commit.</summary>
    /// <param name="commit">The commit.</param>
    /// <param name="nowMs">
    /// The time from which the first occurrence is computed, in Unix milliseconds.
    /// </param>
    public void AppendTo(Commit commit, long nowMs)
    {
        var key = TimerKeys.TimerOf(Name, isDeclared: false);
        if (Timer is { } timer)
        {
            Set(
                commit,
                key,
                new TimerRecord
                {
                    Function = timer.Function,
                    When = timer.When,
                    Payload = timer.Payload,
                },
                nowMs
            );
        }
        else
        {
            Delete(commit, key);
        }
    }

    /// <summary>
    /// Stores a timer with its first occurrence. Deletes the timer if its schedule has no occurrence.
    /// </summary>
    public static void Set(Commit commit, byte[] key, TimerRecord timer, long nowMs)
    {
        if (TimerSchedule.First(timer.When, nowMs) is { } first)
        {
            Move(commit, key, timer with { NextMs = first });
        }
        else
        {
            Delete(commit, key);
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
