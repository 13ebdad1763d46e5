namespace Waverless.Flow;

/// <summary>
/// Names the fairness key of all work that the calling code and its tasks start: calls, messages, jobs,
/// workflows, timers and the events of changed keys. A key in options or on a batch takes precedence.
/// </summary>
/// <remarks>The methods of a <c>WorkflowContext</c> ignore the scope, and use the workflow's key.</remarks>
public sealed class FairnessScope : IDisposable
{
    private readonly AmbientContext _ambient;

    private FairnessScope(AmbientContext ambient) => _ambient = ambient;

    /// <summary>Begins a scope, which lasts until it is disposed.</summary>
    /// <param name="key">The fairness key: 1 to 255 bytes in UTF-8, without control characters.</param>
    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public static FairnessScope Begin(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return new(AmbientContext.BeginKey(FairnessKeys.Checked(key)!));
    }

    /// <summary>Restores the previous key.</summary>
    public void Dispose() => _ambient.EndKey();
}
