using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>Reports a body that exceeds the web server's limit as too large, and not as broken.</summary>
internal sealed class LimitedBody(PipeReader body, long bytesMax) : PipeReader
{
    public override async ValueTask<ReadResult> ReadAsync(
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            return await body.ReadAsync(cancellationToken);
        }
        catch (BadHttpRequestException e)
            when (e.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            throw new PayloadTooLargeException(
                $"The body exceeds the host's limit of {bytesMax} bytes.",
                e
            );
        }
    }

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return false;
    }

    public override void AdvanceTo(SequencePosition consumed) => body.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        body.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => body.Complete(exception);
}
