namespace Waverless.Scripts;

/// <summary>The HTTP response of a function. Its body is the function's result.</summary>
public sealed class ScriptResponse
{
    internal ScriptResponse() { }

    /// <summary>Sets the status code.</summary>
    public void SetStatus(int status) => new Operation("response").With("status", status).Ask();

    /// <summary>Adds a header.</summary>
    public void AddHeader(string name, string value) =>
        new Operation("response").WithHeaders([new(name, value)]).Ask();
}
