using Waverless.Events;
using Waverless.Jobs;

namespace Waverless.Search;

/// <summary>Selects and changes the jobs of a bulk operation.</summary>
internal sealed class BulkJobs(NodeJobs jobs, IDeadLetters letters)
{
    public string NewKey() => jobs.Queue.Records.NewKey();

    public static BulkItem? Select(Job job, BulkAction action) =>
        (action == BulkAction.Retry ? job.State == JobState.Failed : !job.HasEnded)
            ? new(job.Function.App, job.Function.Function, job.Id) { Owner = job.Tenant }
            : null;

    /// <summary>Adds the dead letters of jobs. A job that fails again gets a different one.</summary>
    public async ValueTask<List<BulkItem>> WithLettersAsync(
        List<BulkItem> items,
        CancellationToken ct
    )
    {
        var byKey = items.DistinctBy(KeyOf).ToDictionary(KeyOf);
        foreach (var function in items.Select(item => item.Address).Distinct())
        {
            var query = new DeadLetterQuery
            {
                App = function.App,
                Function = function.Function,
                Parked = false,
            };
            do
            {
                var page = await letters.ListAsync(query, ct);
                foreach (var letter in page.Letters)
                {
                    if (
                        JobTag.Of(letter.Record) is { } tag
                        && byKey.TryGetValue(tag.Key, out var item)
                    )
                    {
                        byKey[tag.Key] = item with { Version = letter.Id.ToString() };
                    }
                }

                query = query with { After = page.Next };
            } while (query.After is not null);
        }

        return items.ConvertAll(item => byKey[KeyOf(item)]);
    }

    public async ValueTask<BulkOutcome> ChangeAsync(BulkAction action, BulkItem item)
    {
        if (action == BulkAction.Cancel)
        {
            // A concurrent or interrupted run of this operation may have cancelled the job.
            return new(
                await jobs.CancelAsync(item.Id)
                    || await jobs.FindAsync(item.Id) is { State: JobState.Cancelled }
            );
        }

        // This read fails if the job's node is down, whereas its dead letter would only seem to be gone.
        if (await jobs.FindAsync(item.Id) is not { State: JobState.Failed })
        {
            return BulkOutcome.Skipped;
        }

        return DeadLetterId.TryParse(item.Version, out var id)
            ? new(
                await letters.FindAsync(id) is { } letter
                    && JobTag.Of(letter.Record)?.Key == KeyOf(item)
                    && await letters.ReplayAsync(id)
            )
            : new(
                Error: "The job has no dead letter, so its input is no longer stored. Enqueue it again."
            );
    }

    private static string KeyOf(BulkItem item) => item.Id[..JobId.KeyChars];
}
