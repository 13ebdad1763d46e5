using Waverless.Kv;

namespace Waverless.Jobs;

internal static class JobBatches
{
    public static KvBatch AddJob(
        this KvBatch batch,
        string id,
        string function,
        ReadOnlySpan<byte> payload,
        JobOptions? options,
        bool isNewId
    )
    {
        if (!JobId.TryParse(id, out var parsed))
        {
            throw new ArgumentException(
                $"'{id}' is not a valid job id. Use IJobs.NewId to create an id.",
                nameof(id)
            );
        }

        if (options?.IdempotencyKey is not null)
        {
            throw new ArgumentException(
                "A job in a batch cannot have an idempotency key. Use IJobs.EnqueueAsync.",
                nameof(options)
            );
        }

        var chosen = options ?? JobOptions.Default;
        batch.Add(
            JobMessage.Create(parsed, function, payload.ToArray(), chosen) with
            {
                HasGivenId = !isNewId,
            }
        );
        return batch;
    }
}
