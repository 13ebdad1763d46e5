using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv.Logs;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Workflows;

/// <summary>
/// The dependency injection scope for one attempt of a workflow step, or for the workflow's own code
/// during one invocation. The scope is created on first use. Thread-safe.
/// </summary>
/// <param name="context">The invocation.</param>
/// <param name="isOfStep">
/// Whether the scope belongs to a step. Only steps can have a database transaction.
/// </param>
internal sealed class StepScope(FunctionContext context, bool isOfStep)
{
    private static readonly AsyncLocal<StepScope?> Running = new();

    private readonly Lock _lock = new();
    private AsyncServiceScope? _scope;
    private ITransactionScope? _database;
    private bool _isReleased;

    /// <summary>Database transaction of the step. Null if the step has not requested one.</summary>
    public ISharedTransaction? Transaction => _database?.Transaction;

    /// <exception cref="InvalidOperationException">The step or the invocation has ended.</exception>
    public IServiceProvider Services
    {
        get
        {
            lock (_lock)
            {
                if (_isReleased)
                {
                    throw new InvalidOperationException(
                        $"Services of '{context.Address}' were requested after the step had ended."
                    );
                }

                if (_scope is null)
                {
                    _scope = context.CreateScope();
                    _database = isOfStep
                        ? _scope.Value.ServiceProvider.GetService<ITransactionScope>()
                        : null;
                    _database?.Open(context);
                }

                return _scope.Value.ServiceProvider;
            }
        }
    }

    /// <summary>
    /// Returns the scope of the step that the calling code belongs to. Null if there is none.
    /// </summary>
    public static StepScope? Of(FunctionContext invocation) =>
        Running.Value is { } scope && scope.BelongsTo(invocation) ? scope : null;

    /// <summary>
    /// Sets this object as the current step scope for the calling asynchronous method and the code
    /// that it calls.
    /// </summary>
    public void Enter()
    {
        Running.Value = this;

        // Sets a tenant in an AsyncLocal, also for a step that requests no service.
        _ = context.Call.Context.Baggage.Scoped is null ? null : Services;
    }

    /// <summary>
    /// Opens the database connection asynchronously, so that the step does not block its thread to
    /// open it later.
    /// </summary>
    public ValueTask ConnectAsync(CancellationToken ct) =>
        Services.GetRequiredService<ITransactionScope>().ConnectAsync(ct);

    /// <summary>
    /// Disposes the service scope. A transaction that was not committed is rolled back.
    /// </summary>
    public async ValueTask ReleaseAsync()
    {
        lock (_lock)
        {
            if (_isReleased)
            {
                return;
            }

            _isReleased = true;
        }

        if (Transaction is { WhenIdle.IsCompleted: false } committing)
        {
            // Dispose the scope later. Closing the connection now could cancel a commit that is
            // waiting for a standby database server.
            _ = DisposeAfterAsync(committing.WhenIdle);
        }
        else if (_scope is { } scope)
        {
            await context.DisposeScopeAsync(scope);
        }
    }

    private bool BelongsTo(FunctionContext invocation) => invocation == context;

    private async Task DisposeAfterAsync(Task idle)
    {
        await idle.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
        await context.DisposeScopeAsync(_scope!.Value);
    }
}
