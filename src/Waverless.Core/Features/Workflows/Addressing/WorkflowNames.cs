using System.Buffers;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Finds the name under which a workflow of a renamed function is stored.</summary>
/// <remarks>
/// Senders use that name, so all messages of a workflow stay in one lane, and hosts that lack the new name
/// can continue the workflow.
/// </remarks>
internal static class WorkflowNames
{
    /// <summary>Returns the name that has records for an id, or else the given name.</summary>
    /// <exception cref="StorageException">The store failed.</exception>
    public static async ValueTask<FunctionAddress> FindAsync(
        IStorageEngine engine,
        CatalogSnapshot catalog,
        FunctionAddress given,
        string id,
        CancellationToken ct
    )
    {
        if (
            !catalog.TryFind(given.App, given.Function, out var found)
            || found.Manifest.FormerNames.IsEmpty
        )
        {
            return given;
        }

        var (directory, ignored) = (
            found.App.Partitions.DirectoryOf(id),
            new ArrayBufferWriter<byte>()
        );
        string[] names = [given.Function, found.Manifest.Name, .. found.Manifest.FormerNames];
        foreach (var name in names.Distinct())
        {
            // A status or pointer replaces a marker, and a restart replaces either with the other.
            var status = WorkflowKeys.StatusOf(name, id);
            foreach (
                var key in new[]
                {
                    StartMarkers.KeyOf(name, id, false),
                    StartMarkers.KeyOf(name, id, true),
                    status,
                    WorkflowKeys.PointerOf(name, id),
                    status,
                }
            )
            {
                if (
                    (
                        await engine.GetAsync(
                            directory,
                            new KvKey(key),
                            ReadOptions.System,
                            ignored,
                            ct
                        )
                    ).Found
                )
                {
                    return new(given.App, name);
                }
            }
        }

        return given;
    }

    /// <summary>Reads the workflow with a stored name and an id. Returns null if there is none.</summary>
    public static async Task<Workflow?> ReadAsync(
        IStorageEngine engine,
        CatalogSnapshot catalog,
        FunctionAddress function,
        string id,
        CancellationToken ct
    ) =>
        catalog.Apps.TryGetValue(function.App, out var app)
        && await new WorkflowLocation(engine, app.Partitions, function, id).ReadAsync(ct)
            is { Status: { } status }
            ? status
            : null;
}
