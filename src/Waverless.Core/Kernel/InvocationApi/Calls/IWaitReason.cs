namespace Waverless.Invocations;

/// <summary>
/// Describes what an invocation waits for. The error message contains this description if the
/// invocation exceeds its deadline.
/// </summary>
internal interface IWaitReason
{
    /// <summary>Returns a description of the wait, as a sentence without a period.</summary>
    string Describe();
}
