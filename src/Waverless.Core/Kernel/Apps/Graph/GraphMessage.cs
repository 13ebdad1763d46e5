namespace Waverless.Apps;

/// <summary>An edge of the graph: one function sends messages to another.</summary>
/// <param name="From">Function that sends the messages.</param>
/// <param name="To">
/// Function that is started by the messages. It is not necessarily deployed.
/// </param>
internal sealed record GraphMessage(FunctionAddress From, FunctionAddress To);
