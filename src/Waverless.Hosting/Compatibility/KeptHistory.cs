using Microsoft.Extensions.DependencyInjection;
using Waverless.Compatibility;
using Waverless.History;
using Waverless.Hosting.Views;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Hosting;

/// <summary>Before 1.2, an erasure leaves the history as it is.</summary>
internal sealed class KeptHistory(IServiceProvider services, TrapWarnings traps) : IHistoryEraser
{
    public async Task<string?> EraseAsync(string app, KvKey key, CancellationToken ct)
    {
        if (
            traps.IsWatched(nameof(Behaviors.EraseHistory))
            && services.GetRequiredService<Node>() is { History: { } history } self
            && self.Catalog.Current.Apps.ContainsKey(app)
            && await MayQuoteAsync(history, app)
        )
        {
            traps.Report(
                nameof(Behaviors.EraseHistory),
                $"The history of app '{app}' can quote the values of an erased key."
            );
        }

        return null;
    }

    private static async Task<bool> MayQuoteAsync(InvocationHistory history, string app)
    {
        try
        {
            return history.FindGap() is not null
                || (await history.ListAsync(new() { App = app })).Entries.Any(entry =>
                    !entry.IsRedacted
                );
        }
        catch (StorageException)
        {
            // The search only decides about a warning, so it must not fail the erasure.
            return true;
        }
    }
}
