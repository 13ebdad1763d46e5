namespace Waverless.Testing.Contracts;

/// <summary>A class whose methods are cases. Each run of a case has its own instance.</summary>
internal abstract class CaseGroup
{
    /// <summary>Cancelled when the case has ended or timed out.</summary>
    public CancellationToken Ct { get; set; }

    public abstract Task SetUpAsync(ContractSuite suite);

    /// <summary>Also called if the setup or the case has failed.</summary>
    public abstract Task TearDownAsync();

    protected static void SkipUnless(bool condition, string reason)
    {
        if (!condition)
        {
            throw new CaseSkippedException(reason);
        }
    }

    protected static async Task ReleaseAsync(object? instance)
    {
        if (instance is IAsyncDisposable disposable)
        {
            await disposable.DisposeAsync();
        }
        else
        {
            (instance as IDisposable)?.Dispose();
        }
    }
}

/// <summary>Declares a case. The name of the method states the promise.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class CaseAttribute(params object[] arguments) : Attribute
{
    public object[] Arguments => arguments;
}

/// <summary>Ends a case that does not apply to the implementation.</summary>
internal sealed class CaseSkippedException(string reason) : Exception(reason);
