using System.Buffers.Binary;
using System.Globalization;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Recovery;

/// <summary>
/// Scans the write-ahead log of a store. Reports how far recovery can replay the log. If the log
/// has a gap, also reports the commits that are lost after the gap.
/// </summary>
internal sealed class LogScan
{
    private LogScan(IReadOnlyList<string> files) => Files = files;

    /// <summary>Log files, oldest first.</summary>
    public IReadOnlyList<string> Files { get; }

    /// <summary>
    /// Sequence number of the last change that recovery can replay. 0 if the log is empty.
    /// </summary>
    public ulong Last { get; private set; }

    /// <summary>
    /// Highest sequence number in any complete record, including records after a gap.
    /// </summary>
    public ulong Highest { get; private set; }

    /// <summary>First log file with damage that stops recovery. Null if there is none.</summary>
    public string? DamagedFile { get; private set; }

    /// <summary>Offset of the first damage in <see cref="DamagedFile"/>.</summary>
    public long DamagedAt { get; private set; }

    /// <summary>
    /// Whether the log has a gap: changes are missing, but complete records follow them.
    /// </summary>
    public bool HasGap { get; private set; }

    /// <summary>Number of commits that follow the log's first gap and are therefore lost.</summary>
    public long LostCommits { get; private set; }

    /// <summary>For each partition number, the newest revision after the log's first gap.</summary>
    public Dictionary<uint, ulong> LostRevisions { get; } = [];

    /// <summary>
    /// Returns the number in the name of a log file. 0 if the name has no number.
    /// </summary>
    public static ulong NumberOf(string file) =>
        ulong.TryParse(
            Path.GetFileNameWithoutExtension(file),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : 0;

    /// <summary>Returns the log files of a store, oldest first.</summary>
    public static List<string> FilesOf(string folder) =>
        [
            .. Directory
                .EnumerateFiles(folder, "*.log")
                .Where(file => NumberOf(file) > 0)
                .OrderBy(NumberOf),
        ];

    /// <summary>Reads the log of a store that is not open.</summary>
    /// <param name="folder">Folder of the store.</param>
    /// <param name="listsLost">Whether to collect the commits that are lost after a gap.</param>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static LogScan Read(string folder, bool listsLost)
    {
        var scan = new LogScan(FilesOf(folder));
        foreach (var file in scan.Files)
        {
            using var reader = new LogReader(file, listsLost);
            while (reader.MoveNext())
            {
                scan.Add(file, reader);
            }

            if (reader.DamagedAt is { } damagedAt)
            {
                scan.RecordDamage(file, damagedAt);
            }
        }

        return scan;
    }

    private void Add(string file, LogReader reader)
    {
        var last = reader.Sequence + reader.Count - 1;
        Highest = Math.Max(Highest, last);
        if (reader.DamagedAt is { } damagedAt)
        {
            // Damage before the first complete record counts as a gap, because there is no earlier
            // sequence number to compare with.
            HasGap |= Last == 0;
            RecordDamage(file, damagedAt);
            reader.ClearDamage();
        }

        HasGap |= Last != 0 && reader.Sequence > Last + 1;
        if (HasGap)
        {
            RecordDamage(file, 0);
            RecordLostBatch(reader.Content);
            return;
        }

        // The sequence numbers have no gap, so no change is missing and any earlier damage is
        // harmless. A failed write can leave such damage.
        DamagedFile = null;
        Last = Math.Max(Last, last);
    }

    private void RecordDamage(string file, long damagedAt)
    {
        if (DamagedFile is null)
        {
            (DamagedFile, DamagedAt) = (file, damagedAt);
        }
    }

    private void RecordLostBatch(ReadOnlySpan<byte> batch)
    {
        const int HeadBytes = 12;
        if (batch.Length == HeadBytes)
        {
            return;
        }

        var records = new RecordBatchReader(batch, HeadBytes);
        while (records.MoveNext())
        {
            var key = records.Key;
            if (
                records.Kind == BatchTag.Put
                && key.Length == PartitionKeys.PrefixBytes + sizeof(ulong)
                && (KeySpace)key[PartitionKeys.PrefixBytes - 1] == KeySpace.ChangeLog
            )
            {
                var number = BinaryPrimitives.ReadUInt32BigEndian(key);
                var revision = BinaryPrimitives.ReadUInt64BigEndian(
                    key[PartitionKeys.PrefixBytes..]
                );
                LostCommits++;
                LostRevisions[number] = Math.Max(LostRevisions.GetValueOrDefault(number), revision);
            }
        }
    }
}
