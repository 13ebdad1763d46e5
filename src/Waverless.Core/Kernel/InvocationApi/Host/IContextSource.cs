using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>Adds values to the context that an invocation has received, before work inherits it.</summary>
internal interface IContextSource : IPlugin
{
    void AddTo(Invocation invocation, DeployedFunction deployed);
}
