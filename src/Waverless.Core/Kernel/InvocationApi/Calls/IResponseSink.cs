namespace Waverless.Invocations;

/// <summary>Sends the response of a function to its receiver while the function is still running.</summary>
internal interface IResponseSink
{
    /// <summary>Whether the response is known to have parts.</summary>
    bool IsNeeded { get; }

    /// <summary>Whether the function has written a part.</summary>
    bool HasStarted { get; }

    /// <summary>Sends the next part of the body. The first call also sends the status and headers.</summary>
    ValueTask WriteAsync(
        string? contentType,
        ResponseHead? head,
        ReadOnlyMemory<byte> part,
        CancellationToken ct
    );
}
