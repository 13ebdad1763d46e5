namespace Waverless.Outputs;

/// <summary>Wraps the host of an invocation, and passes items to it until the invocation ends.</summary>
internal interface IOutputGate
{
    /// <summary>Returns false if the invocation has no output, or drops the text.</summary>
    bool Append(string text);
}
