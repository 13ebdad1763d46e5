using System.Runtime.InteropServices;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Contains the position, age and size of every dead letter on a node. Size limits, expiry and
/// metrics use the index, so that they do not read the disk. Thread-safe.
/// </summary>
internal sealed class DeadLetterIndex
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, AppLetters> _apps = new(StringComparer.Ordinal);

    /// <summary>Adds a dead letter. Does nothing if the index already contains it.</summary>
    public void Add(DeadLetterId id, long failedMs, int bytes)
    {
        lock (_lock)
        {
            if (!_apps.TryGetValue(id.Partition.App, out var letters))
            {
                _apps.Add(id.Partition.App, letters = new AppLetters());
            }

            letters.Add(id, failedMs, Math.Max(bytes, DeadLetterBounds.LetterBytesMin));
        }
    }

    /// <summary>Removes a dead letter. Does nothing if the index does not contain it.</summary>
    public void Remove(DeadLetterId id)
    {
        lock (_lock)
        {
            _apps.GetValueOrDefault(id.Partition.App)?.Remove(id);
        }
    }

    /// <summary>Removes all dead letters of a partition.</summary>
    public void RemoveAll(PartitionId partition)
    {
        lock (_lock)
        {
            var letters = _apps.GetValueOrDefault(partition.App);
            letters?.RemoveAll(partition);
            if (letters?.Count == 0)
            {
                _apps.Remove(partition.App);
            }
        }
    }

    /// <summary>Returns the total size of an app's dead letters in bytes.</summary>
    public long BytesOf(string app)
    {
        lock (_lock)
        {
            return _apps.TryGetValue(app, out var letters) ? letters.Bytes : 0;
        }
    }

    /// <summary>
    /// Returns the number, size and age of the dead letters for each app that has any.
    /// </summary>
    public List<DeadLetterDepth> Depths()
    {
        lock (_lock)
        {
            return
            [
                .. _apps
                    .Where(app => app.Value.Count > 0)
                    .Select(app => new DeadLetterDepth(
                        app.Key,
                        app.Value.Count,
                        app.Value.Bytes,
                        app.Value.OldestMs
                    )),
            ];
        }
    }

    /// <summary>
    /// Returns the dead letters of all apps that failed at or before the given time.
    /// </summary>
    public List<DeadLetterId> FailedBefore(long failedMs)
    {
        lock (_lock)
        {
            return
            [
                .. _apps
                    .Values.Where(letters => letters.Count > 0 && letters.OldestMs <= failedMs)
                    .SelectMany(letters => letters.FailedBefore(failedMs)),
            ];
        }
    }

    /// <summary>
    /// Returns the time at which the oldest dead letter failed, in Unix milliseconds. Null if there
    /// are no dead letters.
    /// </summary>
    public long? OldestMs()
    {
        var depths = Depths();
        return depths.Count == 0 ? null : depths.Min(depth => depth.OldestMs);
    }

    private readonly record struct Letter(long FailedMs, int Bytes, byte Priority);

    /// <summary>
    /// The dead letters of one app. To save memory, the individual entries contain no object
    /// references or strings: a node can have a million dead letters.
    /// </summary>
    private sealed class AppLetters
    {
        private readonly Dictionary<
            (PartitionId Partition, string Function),
            Dictionary<(ulong Revision, int Ordinal), Letter>
        > _lanes = [];

        // Null after the oldest dead letter was removed. The next read computes the value again.
        private long? _oldestMs;

        public int Count { get; private set; }

        public long Bytes { get; private set; }

        public long OldestMs =>
            _oldestMs ??= _lanes
                .Values.SelectMany(lane => lane.Values)
                .Select(letter => letter.FailedMs)
                .DefaultIfEmpty()
                .Min();

        public void Add(DeadLetterId id, long failedMs, int bytes)
        {
            ref var lane = ref CollectionsMarshal.GetValueRefOrAddDefault(
                _lanes,
                (id.Partition, id.Function),
                out _
            );
            lane ??= [];
            if (!lane.TryAdd((id.Revision, id.Ordinal), new Letter(failedMs, bytes, id.Priority)))
            {
                return;
            }

            _oldestMs =
                Count == 0 ? failedMs
                : _oldestMs is { } ms ? Math.Min(ms, failedMs)
                : null;
            Count++;
            Bytes += bytes;
        }

        public void Remove(DeadLetterId id)
        {
            var key = (id.Partition, id.Function);
            if (
                !_lanes.TryGetValue(key, out var lane)
                || !lane.Remove((id.Revision, id.Ordinal), out var letter)
            )
            {
                return;
            }

            Subtract(letter);
            if (lane.Count == 0)
            {
                _lanes.Remove(key);
            }
        }

        public void RemoveAll(PartitionId partition)
        {
            foreach (var key in _lanes.Keys.Where(key => key.Partition == partition).ToList())
            {
                _lanes.Remove(key, out var lane);
                foreach (var letter in lane!.Values)
                {
                    Subtract(letter);
                }
            }
        }

        public IEnumerable<DeadLetterId> FailedBefore(long failedMs) =>
            from lane in _lanes
            from letter in lane.Value
            where letter.Value.FailedMs <= failedMs
            select new DeadLetterId(
                lane.Key.Partition,
                lane.Key.Function,
                letter.Value.Priority,
                letter.Key.Revision,
                letter.Key.Ordinal
            );

        private void Subtract(Letter letter)
        {
            Count--;
            Bytes -= letter.Bytes;
            if (letter.FailedMs == _oldestMs)
            {
                _oldestMs = null;
            }
        }
    }
}

/// <summary>Number, size and age of the dead letters of one app.</summary>
/// <param name="App">Name of the app.</param>
/// <param name="Count">Number of dead letters.</param>
/// <param name="Bytes">Total size in bytes.</param>
/// <param name="OldestMs">
/// Time at which the oldest event failed permanently, in Unix milliseconds.
/// </param>
internal readonly record struct DeadLetterDepth(string App, int Count, long Bytes, long OldestMs);
