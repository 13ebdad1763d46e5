using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Runtime;

/// <summary>Provides the parts of a node to an injected service. A getter can create the node.</summary>
internal interface INodeSource
{
    CommitPipeline Commits { get; }

    NodeReadiness Readiness { get; }
}
