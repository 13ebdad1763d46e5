using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>Reads a request body from a client that can stall or disconnect.</summary>
/// <remarks>
/// After a read has thrown, Kestrel considers the read to be in progress. It logs an error if it then
/// discards the rest of the body or looks for another request.
/// </remarks>
/// <param name="context">The request.</param>
/// <param name="bytesMax">The web server's limit. If set, a longer body is too large, and not broken.</param>
internal sealed class ClientBody(HttpContext context, long? bytesMax = null) : PipeReader
{
    private readonly PipeReader _body = context.Request.BodyReader;

    public static Stream OpenStream(HttpContext context) =>
        new ClientBody(context).AsStream(leaveOpen: true);

    /// <summary>Returns whether an exception means that the client did not send the whole body.</summary>
    public static bool IsIncomplete(IOException failure) =>
        failure
            is ConnectionResetException
                or BadHttpRequestException { StatusCode: StatusCodes.Status400BadRequest };

    /// <summary>Prevents further reads from a connection after a read of its body has failed.</summary>
    public static void EndConnection(HttpContext context, Exception failure)
    {
        // RequestAborted is no substitute for these checks, because another thread cancels it later.
        if (failure is ConnectionResetException)
        {
            context.Abort();
        }
        else if (
            failure is BadHttpRequestException
            && HttpProtocol.IsHttp11(context.Request.Protocol)
        )
        {
            context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        }
    }

    /// <summary>Reads the bytes that have arrived, without the allocation of a reader.</summary>
    public static bool TryRead(HttpContext context, PipeReader body, out ReadResult result)
    {
        try
        {
            return body.TryRead(out result);
        }
        catch (IOException failure)
        {
            EndConnection(context, failure);
            throw;
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(
        CancellationToken cancellationToken = default
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var reading = _body.ReadAsync(CancellationToken.None);
            await using var cancellation = reading.IsCompleted
                ? default
                : cancellationToken.UnsafeRegister(Cancel, _body);
            var read = await reading;
            if (read.IsCanceled && cancellationToken.IsCancellationRequested)
            {
                _body.AdvanceTo(read.Buffer.Start);
                throw new OperationCanceledException(cancellationToken);
            }

            return read;
        }
        catch (IOException failure)
        {
            OnFailed(failure);
            cancellationToken.ThrowIfCancellationRequested();
            throw;
        }
    }

    public override bool TryRead(out ReadResult result) => TryRead(context, _body, out result);

    public override void AdvanceTo(SequencePosition consumed) => _body.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        _body.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => Cancel(_body);

    public override void Complete(Exception? exception = null) => _body.Complete(exception);

    private static void Cancel(object? body)
    {
        try
        {
            ((PipeReader)body!).CancelPendingRead();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The reader of an aborted request throws the reason, and its read ends by itself.
        }
    }

    private void OnFailed(IOException failure)
    {
        EndConnection(context, failure);
        if (
            bytesMax is not null
            && failure
                is BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge }
        )
        {
            throw new PayloadTooLargeException(
                $"The body exceeds the host's limit of {bytesMax} bytes.",
                failure
            );
        }
    }
}
