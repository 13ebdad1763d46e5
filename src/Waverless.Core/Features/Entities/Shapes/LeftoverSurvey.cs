using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Kv;
using Waverless.Serialization;
using Waverless.Tenancy;

namespace Waverless.Entities.Shapes;

/// <summary>Finds the unknown members of the entities that are older than the record of their type.</summary>
internal sealed class LeftoverSurvey(ShapeRecords records, string app, EntityKind kind)
{
    /// <summary>Maximum number of paths. Further members are not accepted as leftovers.</summary>
    private const int PathsMax = 256;

    private readonly SortedSet<string> _paths = new(StringComparer.Ordinal);

    /// <summary>Returns the paths of the members. Null if the node stops first.</summary>
    /// <exception cref="StorageException">A partition is unavailable.</exception>
    public async Task<SortedSet<string>?> FindAsync()
    {
        var layout = AppLayouts.Of(records.Catalog.Current, app).Stored;
        foreach (var number in layout.AllPartitions())
        {
            var partition = new PartitionId(app, number) { Epoch = layout.Epoch };
            ValueTask<KvPage> ScanAsync(KvRange range) =>
                records.Engine.ScanAsync(partition, range, default, default);

            var tenants = await TenantDirectory.ListAsync([PartitionRule.OfTenants], ScanAsync);
            foreach (var prefix in tenants.Select(TenantKeys.PrefixOf).Prepend([]))
            {
                var all = KvRange.Prefix(
                    new KvKey((byte[])[.. prefix, .. kind.Pattern.LiteralPrefix])
                );
                for (KvKey? next = all.From; next is { } from; )
                {
                    if (records.Tasks.IsStopping)
                    {
                        return null;
                    }

                    var page = await ScanAsync(all.ContinueAt(from));
                    foreach (var entry in page.Entries)
                    {
                        Add(entry with { Key = new KvKey(entry.Key.Utf8[prefix.Length..]) });
                    }

                    next = page.Next;
                    await Task.Yield();
                }
            }
        }

        return _paths;
    }

    private void Add(KvEntry entry)
    {
        var own = kind;
        while (own is not null && own.Version != EntityVersion.Of(entry.Value.Span))
        {
            own = own.Earlier;
        }

        var json = EntityVersion.Without(entry.Value.Span);
        if (
            own?.Shape is not { } shape
            || ShapeScan.Run(json, shape) == ScanResult.Exact
            || !own.IsEntity(entry)
        )
        {
            return;
        }

        try
        {
            _ = Misfit.Search(json, shape, Add);
        }
        catch (MisfitException)
        {
            // The entity has a former and a current name of one member, and fails when it is read.
        }
    }

    private bool Add(string path)
    {
        if (_paths.Count < PathsMax)
        {
            _paths.Add(path);
        }

        return true;
    }
}

[ExcludeFromCodeCoverage]
internal static partial class Log
{
    [LoggerMessage(
        1141,
        LogLevel.Warning,
        "Stored entities of {Entity} in app {App} have members that the type lacks: {Members}. Saving keeps "
            + "them. Retire each member with [FormerMember]. Declare a rename only if no entity was saved "
            + "since the rename, because an entity with two values for one member cannot be read."
    )]
    public static partial void LeftoversFound(
        ILogger logger,
        string entity,
        string app,
        List<string> members
    );
}
