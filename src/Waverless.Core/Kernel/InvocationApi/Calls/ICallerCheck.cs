using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>Checks the code that calls a function through the node's invoker.</summary>
internal interface ICallerCheck : IPlugin
{
    /// <summary>Throws if the code in the current execution context must not call functions.</summary>
    void DemandCall();
}
