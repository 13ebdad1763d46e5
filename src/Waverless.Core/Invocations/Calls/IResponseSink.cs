namespace Waverless.Invocations;

/// <summary>Sends the response of a function to an HTTP caller while the function is still running.</summary>
internal interface IResponseSink
{
    /// <summary>Sends the next part of the body. The first call also sends status 200.</summary>
    ValueTask WriteAsync(string contentType, ReadOnlyMemory<byte> part, CancellationToken ct);
}
