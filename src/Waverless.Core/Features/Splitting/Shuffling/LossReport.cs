using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Finds all outputs that a node has lost, after a share has failed to read from it.</summary>
internal sealed class LossReport(
    NodeShuffle shuffle,
    RunStore store,
    StageTask task,
    MessageOptions options
)
{
    /// <summary>Outputs in one message, for each of which the coordinator sends another.</summary>
    private const int OutputsPerMessage = 250;

    /// <summary>Reports in the background, because the share can still hold a database transaction.</summary>
    public void Start(ShareCursor failed) => shuffle.Tasks.Start(() => SendAsync(failed));

    private async Task SendAsync(ShareCursor failed)
    {
        try
        {
            foreach (var outputs in (await FindAsync(failed)).Chunk(OutputsPerMessage))
            {
                var message = new RunMessage(RunMessageKind.Lost, task.Run)
                {
                    Report = new(task.Step - 1, task.Source!, outputs),
                };
                await store.SendAsync(message, options, CancellationToken.None);
            }
        }
        catch (Exception failure) when (failure is InvocationRefusedException or StorageException)
        {
            // The next attempt of the share reports the loss again.
        }
    }

    private async Task<IEnumerable<StageOutput>> FindAsync(ShareCursor failed)
    {
        if (failed.Lost is not { } first)
        {
            return shuffle.Peers?.IsGone(failed.Node) == true ? failed.Outputs : [];
        }

        List<StageOutput> lost = [first];
        var others = failed.Outputs.Where(output => output.Number > first.Number);
        foreach (var outputs in others.Chunk(ShareRequest.FilesMax))
        {
            var files = Array.ConvertAll(outputs, output => output.File);
            using var page = await shuffle.FetchAsync(
                failed.Node,
                new(task.Run.Token, task.Number, files, FirstBlock: 0, BytesMax: 0)
            );
            lost.AddRange(page.Lost.Select(index => outputs[index]));
        }

        return lost;
    }
}
