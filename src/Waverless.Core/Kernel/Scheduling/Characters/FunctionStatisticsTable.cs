using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Invocations;

namespace Waverless.Scheduling.Characters;

/// <summary>
/// The statistics about functions that a node has measured or received from other nodes. Lookups
/// and recording are thread-safe. <see cref="Fold"/>, <see cref="WriteReport"/> and
/// <see cref="TryMergeReport"/> must not run at the same time.
/// </summary>
internal sealed class FunctionStatisticsTable(TimeProvider time)
{
    private readonly ConcurrentDictionary<ulong, FunctionProfile> _profiles = new();
    private readonly FunctionStatisticsCodec _codec = new();

    // The dictionary takes all its locks to count, and each call of a function without a profile asks.
    private int _count;
    private float _coldStartMs;
    private float _runMs;
    private long _decayedAt = time.GetTimestamp();

    /// <summary>
    /// Speed of this node relative to the cluster's average. Recorded times are converted to those
    /// of an average node.
    /// </summary>
    public float Speed { get; set; } = 1;

    /// <summary>Number of functions and apps with statistics.</summary>
    public int Count => Volatile.Read(ref _count);

    public IEnumerable<FunctionProfile> Profiles => _profiles.Values;

    public static ulong HashOf(FunctionAddress function) =>
        FrozenHash.Of(function.App, function.Function);

    /// <summary>Returns the statistics of a function, or null if the table is full.</summary>
    public FunctionProfile? Of(FunctionAddress function) =>
        Of(HashOf(function), FrozenHash.Of(function.App));

    /// <summary>
    /// Returns the app-level statistics, in which cold starts are recorded. Null if the table is
    /// full.
    /// </summary>
    public FunctionProfile? OfApp(string app)
    {
        var hash = FrozenHash.Of(app);
        return Of(hash, hash);
    }

    /// <summary>Adds a completed invocation to the statistics of its function.</summary>
    public void RecordRun(in InvocationEnd end)
    {
        // The duration of an HTTP exchange depends on the client and not on the function.
        if (end.Function.Profile is not { } profile || end.Call.Exchange is not null)
        {
            return;
        }

        if (end.IsCold && profile.Current is { Runs: > 0, Means.RunMs: var usualMs })
        {
            RecordColdStart(end.Function.Address.App, Math.Max(0, end.Micros - (usualMs * 1000)));
        }
        else
        {
            profile.Record(Measure.Run, (long)(end.Micros * Speed));
        }

        profile.Record(Measure.Payload, end.Call.Payload.Bytes.Length);
        if (!end.Function.IsStateless)
        {
            profile.Record(Measure.RoundTrips, end.Traffic.RoundTrips);
            profile.Record(Measure.Read, end.Traffic.BytesRead);
            profile.Record(Measure.Written, end.Traffic.BytesWritten);
        }
    }

    /// <summary>Records the additional time of a cold start.</summary>
    public void RecordColdStart(string app, double micros) =>
        OfApp(app)?.Record(Measure.ColdStart, (long)(micros * Speed));

    /// <summary>Deletes the statistics of a removed app.</summary>
    public void Remove(string app)
    {
        var hash = FrozenHash.Of(app);
        foreach (var profile in _profiles.Values.Where(profile => profile.App == hash))
        {
            Remove(profile);
        }
    }

    public bool TryFind(ulong hash, [NotNullWhen(true)] out FunctionProfile? profile) =>
        _profiles.TryGetValue(hash, out profile);

    /// <summary>
    /// Returns the estimates that a scheduler needs for a function, such as its mean run time.
    /// </summary>
    public FunctionCharacter CharacterOf(FunctionAddress function, bool isStateless)
    {
        var means = _profiles.TryGetValue(HashOf(function), out var profile)
            ? profile.Current.Means
            : default;
        return WithDefaults(means) with { IsStateless = isStateless };
    }

    /// <summary>
    /// Replaces unknown run times and cold start times with the means of all functions.
    /// </summary>
    public FunctionCharacter WithDefaults(in FunctionCharacter known) =>
        known with
        {
            RunMs = known.RunMs > 0 ? known.RunMs : _runMs,
            ColdStartMs = known.ColdStartMs > 0 ? known.ColdStartMs : _coldStartMs,
        };

    /// <summary>
    /// Merges the values that were recorded since the last call, and updates the statistics.
    /// </summary>
    public void Fold()
    {
        var now = time.GetTimestamp();
        var sinceFade = time.GetElapsedTime(_decayedAt, now).TotalSeconds;
        var factor = (float)Math.Pow(0.5, sinceFade / StatisticsLimits.HalfLifeSeconds);
        _decayedAt = now;
        foreach (var profile in _profiles.Values)
        {
            MergeRecorded(profile, now, factor);
        }

        _coldStartMs = MeanMs(Measure.ColdStart);
        _runMs = MeanMs(Measure.Run);
        foreach (var profile in _profiles.Values)
        {
            Publish(profile);
            MarkAppSeen(profile);
            if (
                time.GetElapsedTime(profile.LastSeen, now).TotalSeconds
                > StatisticsLimits.RetentionSeconds
            )
            {
                Remove(profile);
            }
        }
    }

    /// <summary>
    /// Writes the statistics that were not yet sent to other nodes, until the buffer is full.
    /// </summary>
    /// <returns>The number of bytes written.</returns>
    public int WriteReport(Span<byte> room) => _codec.Write(this, room);

    /// <summary>
    /// Merges the statistics received from another node. Returns false and merges nothing if the bytes
    /// are invalid.
    /// </summary>
    public bool TryMergeReport(ReadOnlySpan<byte> told) =>
        FunctionStatisticsCodec.TryRead(told, null) && FunctionStatisticsCodec.TryRead(told, this);

    internal FunctionProfile? Of(ulong hash, ulong app)
    {
        if (_profiles.TryGetValue(hash, out var known))
        {
            return known;
        }

        if (Count >= StatisticsLimits.FunctionsMax)
        {
            return null;
        }

        var added = new FunctionProfile(hash, app) { LastSeen = time.GetTimestamp() };
        var profile = _profiles.GetOrAdd(hash, added);
        if (profile == added)
        {
            Interlocked.Increment(ref _count);
        }

        return profile;
    }

    internal void MarkSeen(FunctionProfile profile) => profile.LastSeen = time.GetTimestamp();

    private void Remove(FunctionProfile profile)
    {
        profile.IsRemoved = true;
        if (_profiles.TryRemove(new(profile.Hash, profile)))
        {
            Interlocked.Decrement(ref _count);
        }
    }

    private static void MergeRecorded(FunctionProfile profile, long now, float factor)
    {
        var isSeen = false;
        for (var i = 0; i < FunctionProfile.MeasureCount; i++)
        {
            var taken = MergeRecorded(profile[(Measure)i], factor);
            profile.LocalRuns += i == (int)Measure.Run ? taken : 0;
            isSeen |= taken > 0;
        }

        if (isSeen)
        {
            profile.LastSeen = now;
        }

        foreach (var edge in profile.Edges)
        {
            MergeRecorded(edge.Delay, factor);
        }
    }

    /// <summary>
    /// Updates the last-seen time of a function's app, so that the app's statistics do not expire
    /// before the function's statistics.
    /// </summary>
    private void MarkAppSeen(FunctionProfile profile)
    {
        if (_profiles.TryGetValue(profile.App, out var app))
        {
            app.LastSeen = Math.Max(app.LastSeen, profile.LastSeen);
        }
    }

    private static uint MergeRecorded(Series series, float factor)
    {
        series.Decay(factor);
        return series.Tally?.TakeInto(series.All) ?? 0;
    }

    /// <summary>
    /// Returns the unweighted mean of a measure over all functions or apps, in milliseconds.
    /// </summary>
    private float MeanMs(Measure measure)
    {
        var (sum, count) = (0f, 0);
        foreach (var profile in _profiles.Values)
        {
            var all = profile[measure].All;
            sum += all.Total > 0 ? all.Mean : 0;
            count += all.Total > 0 ? 1 : 0;
        }

        return count > 0 ? sum / count / 1000 : 0;
    }

    private void Publish(FunctionProfile profile)
    {
        const float MsPerMicro = 1e-3f;
        var runs = profile[Measure.Run].All;
        var cold = _profiles.TryGetValue(profile.App, out var app)
            ? app[Measure.ColdStart].All.Mean
            : 0;
        var before = profile.Current;
        var means = WithDefaults(
            new FunctionCharacter
            {
                RunMs = NonZeroMean(runs) * MsPerMicro,
                ColdStartMs = cold * MsPerMicro,
                KvCalls = profile[Measure.RoundTrips].All.Mean,
                KvBytes = profile[Measure.Read].All.Mean + profile[Measure.Written].All.Mean,
            }
        );
        if (before.Means != means || before.Runs != runs.Total)
        {
            profile.Current = new FunctionStatisticsSnapshot
            {
                Means = means,
                RunMsP95 = runs.Quantile(0.95) * MsPerMicro,
                PayloadBytes = profile[Measure.Payload].All.Mean,
                Runs = runs.Total,
            };
        }
    }

    /// <summary>
    /// Returns the mean run time, but at least 0.5 µs if there were runs, because 0 means unknown.
    /// </summary>
    private static float NonZeroMean(Histogram runs) =>
        runs.Total > 0 ? Math.Max(runs.Mean, 0.5f) : 0;
}
