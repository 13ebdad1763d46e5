namespace Waverless.Invocations;

/// <summary>Writes outside the transaction, which must be stored before their run or step ends.</summary>
internal interface IRunBuffer
{
    /// <summary>Refuses further writes, and waits for the buffered ones. Must not throw.</summary>
    /// <returns>The error that fails an otherwise successful attempt, or null.</returns>
    ValueTask<InvocationRefusedException?> CloseAsync();
}
