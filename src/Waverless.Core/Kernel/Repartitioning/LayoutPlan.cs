using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>
/// Steps of a repartitioning. A step begins when all partitions have finished the previous one. The values
/// are part of the disk format.
/// </summary>
internal enum LayoutStep : byte
{
    /// <summary>No repartitioning is running.</summary>
    None = 0,

    /// <summary>The partitions begin to mark their changes, and to hide incoming copies.</summary>
    Prepare = 1,

    /// <summary>Records are copied while the app runs in its old layout.</summary>
    Copy = 2,

    /// <summary>New calls wait, and running functions get a moment to end.</summary>
    Drain = 3,

    /// <summary>The partitions reject writes, and their last changes are copied.</summary>
    Freeze = 4,

    /// <summary>The fences get a revision that separates the stored events from forwarded ones.</summary>
    Seal = 5,

    /// <summary>Events that are ready or wait for a retry move, in their order.</summary>
    Events = 6,

    /// <summary>The partitions show the copies, and hide the originals.</summary>
    Switch = 7,

    /// <summary>The app runs in its new layout. Delayed messages move, and originals are deleted.</summary>
    Clean = 8,

    /// <summary>The app no longer wants the new layout, and the copies are deleted.</summary>
    Undo = 9,
}

/// <summary>The layout of an app's data and the state of its change. Stored in partition 0.</summary>
/// <param name="Epoch">Number of the layout.</param>
/// <param name="Layout">The layout in which the app runs.</param>
internal sealed record LayoutPlan(uint Epoch, PartitionLayout Layout)
{
    /// <summary>Maximum number of earlier layouts in which idempotency keys are looked up.</summary>
    public const int FormerMax = 16;

    private const byte Version = 1;
    private const uint KeyedEpoch = PartitionId.PlainEpoch + 1;

    public static KvKey Key { get; } = "layout/plan";

    public LayoutStep Step { get; init; }

    /// <summary>The next layout, or the previous one during <see cref="LayoutStep.Clean"/>.</summary>
    public PartitionLayout Other { get; init; } = PartitionLayout.Single;

    /// <summary>Earlier layouts, newest first.</summary>
    public ImmutableArray<(PartitionLayout Layout, long EndedMs)> Former { get; init; } = [];

    /// <summary>The combined reports of the frozen partitions.</summary>
    public FrozenReport Frozen { get; init; } = FrozenReport.Empty;

    /// <summary>Revision number of the stored plan. 0 if the plan is not stored.</summary>
    public ulong Revision { get; init; }

    /// <summary>Number of partitions that take part in the change.</summary>
    public int Involved => Math.Max(Layout.Count, Other.Count);

    /// <summary>Epoch of the next layout. It is above all epochs that a node can assume.</summary>
    public uint NextEpoch => Math.Max(Epoch, KeyedEpoch) + 1;

    public bool IsPaused => Step is >= LayoutStep.Drain and <= LayoutStep.Switch;

    /// <summary>
    /// Returns the plan of data that has never been repartitioned. Only a single partition has epoch 1,
    /// so a node can assume that layout until partition 0 rejects it.
    /// </summary>
    public static LayoutPlan First(PartitionLayout layout) =>
        new(
            layout.IsSingle ? 1
                : layout.IsKeyed ? KeyedEpoch
                : PartitionId.PlainEpoch,
            layout
        );

    public KeyPartitioner ToPartitioner(string app) =>
        Layout.ToPartitioner(
            app,
            Epoch,
            [
                .. Former.Select(one => new FormerLayout(
                    one.Layout.ToPartitioner(app, 0, []),
                    one.EndedMs
                )
                {
                    Replaced = [.. one.Layout.Rules.Except(Layout.Rules)],
                }),
            ]
        );

    /// <summary>Returns the plan that follows when all partitions have finished the step.</summary>
    public LayoutPlan Next(long nowMs) =>
        Step switch
        {
            LayoutStep.Switch => new LayoutPlan(NextEpoch, Other)
            {
                Step = LayoutStep.Clean,
                Other = Layout,
                Former = [(Layout, nowMs), .. Former.Take(FormerMax - 1)],
                Revision = Revision,
            },
            LayoutStep.Clean or LayoutStep.Undo => this with
            {
                Step = LayoutStep.None,
                Other = PartitionLayout.Single,
            },
            _ => this with { Step = Step + 1 },
        };

    public byte[] Encode() =>
        BinaryFields.Write(writer =>
        {
            writer.Write(Version);
            writer.Write(Epoch);
            Write(writer, Layout);
            writer.Write((byte)Step);
            Write(writer, Other);
            writer.WriteList(
                Former,
                one =>
                {
                    Write(writer, one.Layout);
                    writer.Write(one.EndedMs);
                }
            );
            Frozen.Write(writer);
        });

    /// <exception cref="StorageException">A later release has written the plan.</exception>
    public static LayoutPlan Decode(KvEntry entry) =>
        BinaryFields.Read(
            entry.Value,
            reader =>
                reader.ReadByte() == Version
                    ? new LayoutPlan(reader.ReadUInt32(), ReadLayout(reader))
                    {
                        Step = (LayoutStep)reader.ReadByte(),
                        Other = ReadLayout(reader),
                        Former = reader.ReadList(() => (ReadLayout(reader), reader.ReadInt64())),
                        Frozen = FrozenReport.Read(reader),
                        Revision = entry.Number,
                    }
                    : throw new StorageException(
                        StorageError.NewerFormat,
                        "A later release of Waverless has partitioned the app. Update the packages."
                    )
        );

    private static void Write(BinaryWriter writer, PartitionLayout layout)
    {
        writer.Write(layout.Count);
        writer.WriteList(
            layout.Rules,
            rule =>
            {
                writer.Write(rule.Pattern.Text);
                writer.Write(rule.Placeholder);
            }
        );
        writer.Write(layout.IsKeyed);
    }

    private static PartitionLayout ReadLayout(BinaryReader reader) =>
        new(
            reader.ReadInt32(),
            reader.ReadList(() =>
                new PartitionRule(KeyPattern.Parse(reader.ReadString()), reader.ReadInt32())
            ),
            reader.ReadBoolean()
        );
}
