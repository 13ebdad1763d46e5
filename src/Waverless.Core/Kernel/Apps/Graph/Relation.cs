using Waverless.Binary;
using Waverless.Scheduling.Warming;

namespace Waverless.Apps;

/// <summary>
/// Measures how often a function starts another function, and in which partitions. Concurrent calls
/// can lose counts, which only makes the estimate less accurate.
/// </summary>
internal sealed class Relation(FunctionAddress target)
{
    /// <summary>Probability from which a function is warmed.</summary>
    public const double LikelyShare = 0.2;

    private const int TrialRuns = 4;
    private const int PartitionsKept = 16;

    private readonly byte[] _partitions = new byte[PartitionsKept];
    private uint _placed;

    // One bit for each recent start that was not in the partition of the sender's key.
    private ushort _otherKeys;
    private uint _recorded;
    private uint _folded;
    private float _starts;
    private float _runs;

    public FunctionAddress Target => target;

    public ulong Hash { get; } = FrozenHash.Of(target.App, target.Function);

    public WarmReason Kind { get; set; }

    /// <summary>Whether the manifests contain the relation.</summary>
    public bool IsDeclared { get; set; }

    /// <summary>The partitions of the target's app. Null if the app has only one.</summary>
    public KeyPartitioner? Layout { get; set; }

    /// <summary>Mean number of starts per run. A declared relation is likely for its first runs.</summary>
    public double FanOut =>
        Math.Max(
            _runs > 0 ? _starts / _runs : 1,
            IsDeclared && _runs < TrialRuns ? 1 / (_runs + 1) : 0
        );

    /// <summary>Whether the target has recently run only in the partition of the sender's key.</summary>
    public bool HasSameKey => _otherKeys == 0;

    /// <summary>The partitions in which the target has recently run.</summary>
    public ReadOnlySpan<byte> Partitions =>
        _partitions.AsSpan(0, (int)Math.Min(_placed, PartitionsKept));

    public void Record() => _recorded++;

    public void RecordPartition(int partition, bool hasSameKey)
    {
        _partitions[_placed++ % PartitionsKept] = (byte)partition;
        _otherKeys = (ushort)((_otherKeys << 1) | (hasSameKey ? 0 : 1));
    }

    /// <summary>
    /// Adds the runs that have ended and their starts. Earlier runs fade by count and not by time, so
    /// that a rare function keeps its relations.
    /// </summary>
    public void Fold(uint runs)
    {
        var (recorded, kept) = (_recorded, Math.Max(0.5f, MathF.Pow(0.95f, runs)));
        _starts = (_starts * kept) + (recorded - _folded);
        _runs = (_runs * kept) + runs;
        _folded = recorded;
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write(target.App);
        writer.Write(target.Function);
        writer.Write((byte)Kind);
        writer.Write(_starts);
        writer.Write(_runs);
        writer.Write(_placed);
        writer.Write(_otherKeys);
        writer.Write(_partitions);
    }

    public static Relation Read(BinaryReader reader)
    {
        var relation = new Relation(new(reader.ReadString(), reader.ReadString()))
        {
            Kind = (WarmReason)reader.ReadByte(),
            _starts = reader.ReadSingle(),
            _runs = reader.ReadSingle(),
            _placed = reader.ReadUInt32(),
            _otherKeys = reader.ReadUInt16(),
        };
        reader.ReadExactly(relation._partitions);
        return relation;
    }
}
