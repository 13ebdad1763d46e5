namespace Waverless.Invocations;

/// <summary>Writes outside the transaction, which must be stored before their run or step ends.</summary>
internal interface IRunBuffer
{
    /// <summary>Refuses further writes, and waits for the buffered ones. Must not throw.</summary>
    /// <returns>The error that fails an otherwise successful attempt, or null.</returns>
    ValueTask<InvocationRefusedException?> CloseAsync();

    /// <summary>Called after the close if a step has failed and will run again. Must not throw.</summary>
    ValueTask DiscardAsync();

    /// <summary>Called after the close if the function of a run has failed. Must not throw.</summary>
    ValueTask OnFailedAsync(in InvocationResult failure);
}
