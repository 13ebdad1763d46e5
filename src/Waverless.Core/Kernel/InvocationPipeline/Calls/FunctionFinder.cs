using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>Finds the function of a call, and keeps its app version loaded. Thread-safe.</summary>
internal sealed class FunctionFinder(AppCatalog catalog)
{
    private volatile bool _isStopping;

    public CatalogSnapshot Catalog => catalog.Current;

    /// <summary>Rejects new calls, except those from functions that are still running.</summary>
    public void Stop() => _isStopping = true;

    /// <summary>Keeps the version of a known function loaded. Returns false if it accepts no calls.</summary>
    public bool TryEnter(DeployedFunction? function) =>
        !_isStopping && function?.App.TryAdmit() == true;

    /// <summary>
    /// Finds a function and prevents its app version from being unloaded. Returns null on success,
    /// otherwise the result that rejects the call.
    /// </summary>
    public InvocationResult? Enter(
        FunctionAddress address,
        DeployedApp? version,
        bool isNested,
        out DeployedFunction? function,
        ILocalCode? code = null
    )
    {
        if (version is not null && version.Functions.TryGetValue(address.Function, out function))
        {
            // No need to check whether the app version is being unloaded. The calling function keeps
            // the version loaded until this call returns.
            version.EnterNested();
            return null;
        }

        if (_isStopping && !isNested)
        {
            function = null;
            return CallRejection.Stopping(address);
        }

        while (true)
        {
            var snapshot = catalog.Current;
            if (code is not null && snapshot.Apps.TryGetValue(address.App, out var app))
            {
                function = code.FunctionIn(app);
            }
            else if (!snapshot.TryFind(address.App, address.Function, out function))
            {
                return CallRejection.NotFound(snapshot, address);
            }

            if (function.App.TryAdmit())
            {
                return null;
            }

            if (function.App.LayoutGate.IsDraining)
            {
                return InvocationResult.Fail(
                    InvocationStatus.NotFound,
                    $"The app '{address.App}' is being removed."
                );
            }

            if (!_isStopping)
            {
                continue;
            }

            if (!isNested)
            {
                return CallRejection.Stopping(address);
            }

            function.App.EnterNested();
            return null;
        }
    }

    /// <summary>Releases the app version of a call, and its concurrency slot if it has one.</summary>
    public static void Leave(DeployedFunction function, bool hasSlot)
    {
        if (hasSlot)
        {
            function.Gate.Exit();
        }

        function.App.Leave();
    }
}
