using System.Buffers;
using System.IO.Pipelines;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Reads streamed payloads.</summary>
internal static class PayloadStream
{
    /// <summary>Reads a payload to its end and returns its bytes.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The payload is longer than <paramref name="bytesMax"/>.
    /// </exception>
    public static async ValueTask<ReadOnlyMemory<byte>> ReadAsync(
        PipeReader reader,
        long bytesMax,
        FunctionAddress function,
        CancellationToken ct
    )
    {
        // Copy and consume the data of each read immediately. Otherwise, the writer of a pipe with a
        // size limit would wait forever.
        var whole = new ArrayBufferWriter<byte>();
        while (true)
        {
            var read = await reader.ReadAsync(ct);
            if (whole.WrittenCount + read.Buffer.Length > bytesMax)
            {
                reader.AdvanceTo(read.Buffer.End);
                throw new InvocationRefusedException(
                    InvocationStatus.PayloadTooLarge,
                    $"The payload of '{function}' exceeds the limit of {bytesMax} bytes."
                );
            }

            foreach (var piece in read.Buffer)
            {
                whole.Write(piece.Span);
            }

            reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
            {
                return whole.WrittenMemory;
            }

            if (read.IsCanceled)
            {
                throw new OperationCanceledException("The payload's reader was cancelled.");
            }
        }
    }
}
