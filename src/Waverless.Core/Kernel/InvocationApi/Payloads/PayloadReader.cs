using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;

namespace Waverless.Invocations;

/// <summary>Reads a streamed payload into memory, within the function's body limit.</summary>
internal static class PayloadReader
{
    public readonly record struct Outcome(Payload Payload, InvocationResult? Rejection);

    /// <summary>Reads a payload that does not count towards the node's budget.</summary>
    public static ValueTask<Outcome> ReadAsync(
        Payload payload,
        long bytesMax,
        CancellationToken ct
    ) => ReadAsync(payload, bytesMax, null, ct);

    /// <summary>Reads a payload, and adds its bytes to the lease unless the lease is null.</summary>
    public static async ValueTask<Outcome> ReadAsync(
        Payload payload,
        long bytesMax,
        PayloadBudget.Lease? lease,
        CancellationToken ct
    )
    {
        if (payload.Reader is not { } reader)
        {
            return new Outcome(payload, null);
        }

        var body = new SegmentedBuffer();
        while (true)
        {
            ReadResult read;
            try
            {
                read = await reader.ReadAsync(ct);
            }
            catch (IOException failure)
            {
                return new Outcome(default, Unreadable(failure));
            }

            if (read.IsCanceled)
            {
                reader.AdvanceTo(read.Buffer.End);
                throw new OperationCanceledException();
            }

            var bytes = body.Length + read.Buffer.Length;
            if ((bytes > bytesMax ? TooLarge(bytes, bytesMax) : lease?.Grow(bytes)) is { } refusal)
            {
                // Advance the reader, so that its owner can still read and discard the rest of the
                // body.
                reader.AdvanceTo(read.Buffer.End);
                return new Outcome(default, refusal);
            }

            foreach (var segment in read.Buffer)
            {
                body.Write(segment.Span);
            }

            reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
            {
                return new Outcome(Payload.From(body.ToSequence(), payload.ContentType), null);
            }
        }
    }

    public static InvocationResult TooLarge(long bytes, long bytesMax) =>
        InvocationResult.Fail(
            InvocationStatus.PayloadTooLarge,
            $"The body has at least {bytes} bytes; expected at most {bytesMax}."
        );

    /// <summary>Returns the result for a payload whose reader has thrown.</summary>
    public static InvocationResult Unreadable(IOException failure) =>
        failure is PayloadTooLargeException
            ? InvocationResult.Fail(InvocationStatus.PayloadTooLarge, failure.Message)
            : InvocationResult.Fail(
                InvocationStatus.BadPayload,
                $"The body was not received completely: {failure.Message}"
            );
}

/// <summary>Thrown by the reader of a payload that exceeds a limit of the web server.</summary>
[SuppressMessage("Design", "CA1032", Justification = "Always has a cause.")]
internal sealed class PayloadTooLargeException(string message, Exception cause)
    : IOException(message, cause);
