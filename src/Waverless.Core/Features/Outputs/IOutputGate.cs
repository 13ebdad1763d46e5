namespace Waverless.Outputs;

/// <summary>Wraps the host of an invocation, and passes items to it until the invocation ends.</summary>
internal interface IOutputGate
{
    /// <summary>Returns false if the invocation does not run a job.</summary>
    bool Append(string text);
}
