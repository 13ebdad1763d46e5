using Waverless.Apps;

namespace Waverless.Hosting.Connectors;

/// <summary>A declared source or sink.</summary>
/// <param name="Name">Names the other system in the graph, in health and in logs.</param>
/// <param name="Function">The function that a source starts, or that stands for a sink.</param>
/// <param name="IsSink">Whether messages leave the host.</param>
internal sealed record Connector(string Name, FunctionAddress Function, bool IsSink)
{
    public override string ToString() => $"'{Name}' {(IsSink ? "from" : "to")} '{Function}'";
}

/// <summary>Registered by a test host. No source runs, and sinks are not created.</summary>
internal interface IConnectorReplacement
{
    /// <summary>Receives a message in place of a sink.</summary>
    void OnSent(Connector sink, ConnectorMessage message);
}
