using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>The writes of one attempt of a step outside its transaction.</summary>
internal interface IStepBuffer : IRunBuffer
{
    /// <summary>Called after the close if the step's code has failed and will run again.</summary>
    /// <remarks>Must not throw.</remarks>
    ValueTask DiscardAsync();
}
