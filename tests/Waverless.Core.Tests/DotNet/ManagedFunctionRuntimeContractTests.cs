using Microsoft.Extensions.DependencyInjection;
using Waverless.Contracts;
using Waverless.Testing.Contracts;

namespace Waverless.Runtime.Managed;

/// <summary>Runs the common runtime tests for the runtime of .NET functions.</summary>
public sealed class ManagedFunctionRuntimeContractTests
{
    private static readonly FunctionRegistration[] Functions =
    [
        FunctionRegistration.ForDelegate("t/echo", (string text) => text),
        FunctionRegistration.ForDelegate(
            "t/fail",
            void () => throw new InvalidOperationException("x")
        ),
        // DeadlineTests covers functions that ignore their cancellation, for which draining must
        // wait.
        FunctionRegistration.ForDelegate(
            "t/spin",
            (CancellationToken ct) => Task.Delay(Timeout.InfiniteTimeSpan, ct)
        ),
        FunctionRegistration.ForDelegate(
            "t/copy",
            async (FunctionContext context) =>
            {
                await context.SetTextAsync("to", (await context.GetTextAsync("from"))!);
            }
        ),
    ];

    private static readonly ServiceProvider Services =
        new ServiceCollection().BuildServiceProvider();

    private static readonly FunctionRuntimeContract Contract = new(
        () => new ManagedRuntime(Functions, Services, TimeProvider.System, new RecordingLogger()),
        ManagedApps.ToPackages(Functions)[0]
    )
    {
        Timeout = ShippedCases.Timeout,
    };

    // Invalid .NET functions are rejected when they are registered.
    public static TheoryData<string> Cases =>
        [.. Contract.Cases.Where(name => !name.Contains("invalid_app", StringComparison.Ordinal))];

    [Theory]
    [MemberData(nameof(Cases))]
    public Task The_contract_holds(string name) => Contract.PassAsync(name);
}
