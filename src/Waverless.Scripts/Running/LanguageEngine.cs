using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Scripts.Languages;

namespace Waverless.Scripts.Running;

/// <summary>Starts a language once, and limits its concurrent preparations. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphores have no wait handles.")]
internal sealed class LanguageEngine(IScriptLanguage language, int preparationsMax, ILogger logger)
{
    private readonly Lock _lock = new();

    // Separate, so that runaway deployments cannot delay the first calls of deployed scripts.
    private readonly SemaphoreSlim _deployments = new(preparationsMax);
    private readonly SemaphoreSlim _calls = new(preparationsMax);
    private Task<Exception?>? _starting;

    public IScriptLanguage Language => language;

    /// <summary>Returns null when the engine is ready, or else the reason why it did not start.</summary>
    public Task<Exception?> StartAsync(CancellationToken stopping)
    {
        lock (_lock)
        {
            using var flow = ExecutionContext.SuppressFlow();
            return _starting ??= Task.Run(() => StartOnceAsync(stopping), CancellationToken.None);
        }
    }

    public async Task<IPreparedScript> PrepareAsync(
        ScriptPreparation preparation,
        bool isForCall,
        CancellationToken stopping
    )
    {
        if (await StartAsync(stopping) is { } failure)
        {
            stopping.ThrowIfCancellationRequested();
            throw new InvalidOperationException(
                $"The {language.Name} engine did not start: {failure.Message}",
                failure
            );
        }

        var gate = isForCall ? _calls : _deployments;
        await gate.WaitAsync(stopping);
        try
        {
            return await language.PrepareAsync(preparation, stopping);
        }
        finally
        {
            gate.Release();
        }
    }

    private async Task<Exception?> StartOnceAsync(CancellationToken stopping)
    {
        try
        {
            await language.StartAsync(stopping);
            return null;
        }
        catch (Exception failure)
        {
            if (!stopping.IsCancellationRequested)
            {
                Log.EngineFailed(logger, failure, language.Name);
            }

            lock (_lock)
            {
                _starting = null;
            }

            return failure;
        }
    }
}
