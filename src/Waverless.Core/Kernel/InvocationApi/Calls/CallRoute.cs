namespace Waverless.Invocations;

/// <summary>Properties of a call that determine where it runs.</summary>
/// <param name="Trigger">Trigger of the call.</param>
/// <param name="PartitionKey">Value that selects the partition. Null selects partition 0.</param>
/// <param name="HasReceipt">
/// Whether the call has a receipt, which is stored in its partition.
/// </param>
/// <param name="Hops">Number of times the call was forwarded between nodes.</param>
/// <param name="IsExchange">Whether the app responds to the HTTP request itself.</param>
/// <param name="IsStreamed">Whether the caller waits for the parts of the response.</param>
/// <param name="PayloadBytes">Size of the payload. Null if it is unknown.</param>
/// <param name="IsFiltered">Whether endpoint filters or the caller's own code keep the call here.</param>
internal readonly record struct CallRoute(
    TriggerKind Trigger,
    string? PartitionKey,
    bool HasReceipt,
    int Hops,
    bool IsExchange = false,
    bool IsStreamed = false,
    long? PayloadBytes = null,
    bool IsFiltered = false
)
{
    public static CallRoute Of(InvocationRequest request) =>
        new(
            request.Trigger,
            request.PartitionKey,
            request.ReceiptKey is not null,
            request.Hops,
            request.Exchange is not null,
            request.Sink is { IsNeeded: true },
            request is { Payload.Reader: null, Exchange: null }
                ? request.Payload.Bytes.Length
                : request.StreamBytes,
            request.Filter is not null || request.Code is not null
        );
}
