using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Code of a workflow. Both the input and the result are JSON.</summary>
internal delegate Task<InvocationResult> WorkflowCode(
    WorkflowContext flow,
    ReadOnlyMemory<byte> input
);

/// <summary>
/// The context of a workflow. Calls to its methods are recorded, so that the workflow can wait for
/// any length of time and continue after a restart.
/// </summary>
/// <remarks>
/// Whenever a workflow resumes, its code runs again from the beginning. Recorded steps are not
/// repeated: they return their recorded result. The code must therefore depend only on its input and
/// this context. Everything else, such as requests to other systems, belongs in a
/// <see cref="Step{T}(string, Func{CancellationToken, Task{T}}, JsonTypeInfo{T}, StepOptions?)">step</see>.
/// </remarks>
public sealed partial class WorkflowContext
{
    private WorkflowTurn? _turn;
    private RepeatableRandom? _random;
    private int _guids;

    internal WorkflowContext(FunctionAddress function, string id) =>
        (Function, Id) = (function, id);

    /// <summary>Id of the workflow.</summary>
    public string Id { get; }

    /// <summary>Function that contains the workflow's code.</summary>
    public FunctionAddress Function { get; }

    /// <summary>
    /// Recorded time of the last step result or event that the workflow received. Use this property
    /// instead of <c>DateTimeOffset.UtcNow</c>.
    /// </summary>
    public DateTimeOffset Now => DateTimeOffset.FromUnixTimeMilliseconds(Turn.Run.NowMs);

    /// <summary>
    /// Random numbers that are the same whenever the code runs again. Not suitable for secrets, and not
    /// available in steps.
    /// </summary>
    public Random Random =>
        _random ??= new RepeatableRandom(BitConverter.ToUInt64(Seed("random")), Turn.Run);

    /// <summary>Token that is cancelled when the workflow is cancelled.</summary>
    /// <remarks>
    /// The token is cancelled only after the running steps and calls have ended. A
    /// workflow whose code no longer matches its history is cancelled without this wait.
    /// </remarks>
    public CancellationToken CancellationToken => Turn.Run.ReadToken();

    /// <summary>Services of the host. Each attempt of a step has a scope of its own.</summary>
    /// <remarks>
    /// With PostgreSQL, the database transaction that a step gets from these services is committed together
    /// with the result of the step.
    /// </remarks>
    public IServiceProvider Services => Turn.StepServices ?? new WorkflowServices(this);

    /// <summary>
    /// A logger that writes each line once, and not again when the workflow continues. Its category is the
    /// address of the function.
    /// </summary>
    public ILogger Logger =>
        field ??= new ReplayLogger(
            this,
            Services.GetService<ILoggerFactory>()?.CreateLogger(Function.ToString())
                ?? NullLogger.Instance
        );

    internal bool IsReplaying => _turn is { IsReplaying: true };

    internal WorkflowSerializer Serializer => Turn.Run.Serializer;

    /// <summary>The current run of the workflow's code, which handles one message.</summary>
    [AllowNull]
    internal WorkflowTurn Turn
    {
        get =>
            _turn
            ?? throw new InvalidOperationException(
                $"The context of the workflow '{Id}' was used while the workflow was waiting."
            );
        set => _turn = value;
    }

    /// <summary>
    /// Returns a new id that is the same whenever the code runs again. Use it instead of
    /// <c>Guid.NewGuid</c>, for example as an idempotency key of another system.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// The caller is a step. Create the id before the step.
    /// </exception>
    public Guid NewGuid()
    {
        Turn.Run.EnsureCurrent();
        var bytes = Seed($"guid {_guids++}").AsSpan(0, 16);
        bytes[6] = (byte)((bytes[6] & 0x0F) | 0x80);
        bytes[8] = (byte)((bytes[8] & 0x3F) | 0x80);
        return new Guid(bytes, bigEndian: true);
    }

    /// <summary>
    /// Runs code with effects outside of the workflow, and records its result. If the node stops during the
    /// step, only this step runs again.
    /// </summary>
    /// <typeparam name="T">Type of the result.</typeparam>
    /// <param name="name">Name of the step, up to 200 characters.</param>
    /// <param name="run">
    /// Code of the step. Its token is cancelled at its timeout, when the workflow is cancelled or no longer
    /// waits for the step, and when the node stops.
    /// </param>
    /// <param name="type">JSON metadata of the result.</param>
    /// <param name="options">Settings for retries. Null to use the function's settings.</param>
    /// <exception cref="StepFailedException">The step failed and will not be retried.</exception>
    /// <exception cref="OperationCanceledException">The workflow was cancelled.</exception>
    public async Task<T> Step<T>(
        string name,
        Func<CancellationToken, Task<T>> run,
        JsonTypeInfo<T> type,
        StepOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(run);
        var json = Serializer;
        var ended = await ContinueInline(
            BeginStep(name, async ct => SerializeResult(json, name, await run(ct), type), options)
        );
        return json.Read(ended!.Data.Span, type);
    }

    /// <inheritdoc
    /// cref="Step{T}(string, Func{CancellationToken, Task{T}}, JsonTypeInfo{T}, StepOptions?)"/>
    public Task Step(string name, Func<CancellationToken, Task> run, StepOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(run);
        return BeginStep(
            name,
            async ct =>
            {
                await run(ct);
                return [];
            },
            options
        );
    }

    /// <inheritdoc
    /// cref="Step{T}(string, Func{CancellationToken, Task{T}}, JsonTypeInfo{T}, StepOptions?)"/>
    public Task Step(string name, Func<Task> run, StepOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(run);
        return Step(name, _ => run(), options);
    }

    /// <summary>
    /// Calls a function of any kind in any app and waits until the function succeeds. The called
    /// function uses its own retry settings. A called workflow runs as a child workflow.
    /// </summary>
    /// <param name="function">
    /// Address in the form <c>app/function</c>, or the name of a function in the same app. It must accept
    /// calls or messages.
    /// </param>
    /// <param name="payload">Input of the function.</param>
    /// <returns>The response of the function.</returns>
    /// <exception cref="StepFailedException">The function failed and will not be retried.</exception>
    /// <exception cref="OperationCanceledException">The workflow was cancelled.</exception>
    public Task<InvocationResult> Call(string function, ReadOnlyMemory<byte> payload = default) =>
        Call(function, payload, isJson: false);

    /// <summary>Calls a function with JSON as input and output.</summary>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TOut">Type of the response.</typeparam>
    /// <param name="function">Address of the function, or the name of one in the same app.</param>
    /// <param name="input">Input of the function.</param>
    /// <param name="inputType">JSON metadata of the input.</param>
    /// <param name="outputType">JSON metadata of the response.</param>
    /// <returns>The response. The default value of the type if it has no body.</returns>
    /// <inheritdoc cref="Call(string, ReadOnlyMemory{byte})" path="/exception"/>
    public async Task<TOut?> Call<TIn, TOut>(
        string function,
        TIn input,
        JsonTypeInfo<TIn> inputType,
        JsonTypeInfo<TOut> outputType
    )
    {
        var json = Serializer;
        var result = await ContinueInline(
            Call(function, json.Write(input, inputType), isJson: true)
        );
        return json.ReadResponse(result, outputType);
    }

    /// <summary>
    /// Starts another workflow without waiting for it. Unlike a child, that workflow continues if this
    /// workflow is cancelled or terminated.
    /// </summary>
    /// <typeparam name="T">Type of the input.</typeparam>
    /// <param name="function">Address of the workflow's function, or the name of one in the same app.</param>
    /// <param name="input">Input of the workflow.</param>
    /// <param name="type">JSON metadata of the input.</param>
    /// <returns>Id of the workflow.</returns>
    /// <exception cref="InvocationRefusedException">The function is not deployed.</exception>
    public string StartDetached<T>(string function, T input, JsonTypeInfo<T> type)
    {
        ArgumentException.ThrowIfNullOrEmpty(function);
        var id = NewGuid().ToString("N");
        Turn.Start(function, id, Serializer.Write(input, type));
        return id;
    }

    /// <summary>Adds writes and messages that are committed with the workflow's progress.</summary>
    /// <remarks>
    /// The workflow must declare the keys that it writes and the targets of its messages. For
    /// conditional writes, call another function.
    /// </remarks>
    /// <param name="batch">Writes and messages. Keys must be in the partition of the workflow.</param>
    /// <exception cref="ArgumentException">The batch has conditions or timers.</exception>
    /// <exception cref="InvocationRefusedException">The function may not write a key.</exception>
    public void Write(KvBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        if (batch.Commit.ReadsBeforeWrite || batch.Timers is { Count: > 0 })
        {
            throw new ArgumentException(
                "A workflow cannot write a batch with conditions or timers. Call a function instead.",
                nameof(batch)
            );
        }

        Turn.Write(batch);
    }

    /// <summary>
    /// Adds a compensation. If the workflow fails or is cancelled later, its compensations run in reverse
    /// order. They can use this context.
    /// </summary>
    /// <param name="undo">Code of the compensation.</param>
    public void OnFailure(Func<Task> undo)
    {
        ArgumentNullException.ThrowIfNull(undo);
        Turn.Run.AddCompensation(undo);
    }

    /// <summary>
    /// Marks a change in the workflow's code. Returns true if the workflow should run the new code, and false
    /// if the workflow passed this point before the change was deployed.
    /// </summary>
    /// <param name="change">Name of the change.</param>
    public bool Changed(string change)
    {
        EnsureValidName(change, nameof(change));
        return Turn.Run.HasChanged(change);
    }

    /// <summary>
    /// Returns the code version with which this workflow began. Use the result to run the old logic
    /// for workflows that began with an earlier version. Call this method before the first step.
    /// </summary>
    /// <param name="current">Version with which new workflows begin.</param>
    /// <param name="oldest">
    /// Oldest version that the code still supports. If a workflow began with an unsupported version,
    /// it enters the state <see cref="WorkflowState.NeedsAttention"/>.
    /// </param>
    /// <returns>The version. 1 if the workflow began before the code called this method.</returns>
    /// <exception cref="ArgumentOutOfRangeException">
    /// The oldest version is less than 1 or greater than the current one.
    /// </exception>
    public int Version(int current, int oldest = 1)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(oldest, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(oldest, current);
        return Turn.Run.VersionOf(current, oldest);
    }

    /// <summary>
    /// Restarts the workflow with an empty history when its code returns. The result of the code is then
    /// ignored. Events that were not received are kept.
    /// </summary>
    /// <typeparam name="T">Type of the input.</typeparam>
    /// <param name="input">Input for the new start.</param>
    /// <param name="type">JSON metadata of the input.</param>
    public void ContinueAsNew<T>(T input, JsonTypeInfo<T> type) =>
        Turn.Run.NextInput = Serializer.Write(input, type);

    /// <summary>
    /// Awaits a task so that the continuation runs synchronously on the thread that completes the task. User
    /// code that awaits with <c>ConfigureAwait(false)</c> then stays on the workflow's thread.
    /// </summary>
    private static ConfiguredTaskAwaitable<T> ContinueInline<T>(Task<T> task) =>
        task.ConfigureAwait(false);

    private async Task<InvocationResult> Call(
        string function,
        ReadOnlyMemory<byte> payload,
        bool isJson
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(function);
        var ended = await ContinueInline(Turn.Call(function, payload.ToArray(), isJson).Ended);
        var result = WorkflowJson.ResultOf(ended!.Data, ended.Type);
        return result.HttpStatus < 400
            ? result
            : throw new StepFailedException(
                function,
                $"'{function}' responded with status {result.HttpStatus}: "
                    + WorkflowLimits.Truncate(result.Text)
            );
    }

    /// <summary>
    /// Serializes the result of a step. A failure throws <see cref="StepFailedException"/>, so that
    /// the step, which has already run, is not retried.
    /// </summary>
    private static byte[] SerializeResult<T>(
        WorkflowSerializer json,
        string step,
        T result,
        JsonTypeInfo<T> type
    )
    {
        try
        {
            return json.Write(result, type);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new StepFailedException(
                $"The step '{step}' ran, but its result cannot be stored as JSON: {failure.Message}"
            );
        }
    }

    private Task<HistoryItem?> BeginStep(string name, StepCode code, StepOptions? options)
    {
        EnsureValidName(name, nameof(name));
        return Turn
            .Run.Begin(
                HistoryKind.Step,
                name,
                open: item => new OpenStep(item)
                {
                    Code = code,
                    AttemptsMax = options?.Attempts,
                    Timeout = options?.Timeout,
                }
            )
            .Ended;
    }

    private byte[] Seed(string purpose) =>
        SHA256.HashData(Encoding.UTF8.GetBytes($"{Turn.Seed}/{purpose}"));

    private static void EnsureValidName(string name, string parameter)
    {
        ArgumentNullException.ThrowIfNull(name, parameter);
        if (WorkflowLimits.ValidateName(name) is { } why)
        {
            throw new ArgumentException($"The name '{name}' {why}.", parameter);
        }
    }
}
