using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>Code that a call brings. It runs on this node, as a function outside the catalog.</summary>
internal interface ILocalCode
{
    /// <exception cref="InvalidOperationException">The app cannot run the code.</exception>
    DeployedFunction FunctionIn(DeployedApp app);
}

/// <summary>Gives a runtime the code for each run.</summary>
internal interface ILocalCode<out TFunction> : ILocalCode
{
    TFunction BeginRun();
}
