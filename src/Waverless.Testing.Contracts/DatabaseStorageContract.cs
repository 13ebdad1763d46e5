using System.Diagnostics;
using Waverless.Runtime.Managed;
using Waverless.Testing.Contracts.Databases;
using Waverless.Workflows;

namespace Waverless.Testing.Contracts;

/// <summary>
/// Tests a database as the store of a cluster, with host processes that the cases kill and freeze.
/// </summary>
/// <remarks>
/// The host program registers the storage and <see cref="IDatabaseContractRows"/>, and calls
/// <see cref="AddApp"/> and <see cref="ServeAsync"/>. The default timeout of a case is 10 minutes.
/// </remarks>
public sealed class DatabaseStorageContract : ContractSuite
{
    /// <summary>Creates the suite.</summary>
    /// <param name="createDatabase">
    /// Creates a database with empty tables for one case, and returns the command that starts a host on
    /// that database. The command must start the host itself, and not a launcher such as <c>dotnet run</c>.
    /// </param>
    public DatabaseStorageContract(Func<Task<ProcessStartInfo>> createDatabase)
        : base("database", typeof(DatabaseCases))
    {
        ArgumentNullException.ThrowIfNull(createDatabase);
        CreateDatabase = createDatabase;
        Timeout = TimeSpan.FromMinutes(10);
    }

    /// <summary>Stops the server and starts it again. Null to skip the cases that need a restart.</summary>
    /// <remarks>If the argument is true, kill the server instead of shutting it down.</remarks>
    public Func<bool, Task>? RestartServer { get; init; }

    internal Func<Task<ProcessStartInfo>> CreateDatabase { get; }

    /// <summary>Adds the app <c>contract</c> to the host program.</summary>
    /// <param name="addFunction">The method <c>AddFunction</c> of the node's builder.</param>
    /// <param name="addWorkflow">The method <c>AddWorkflow</c> of the node's builder.</param>
    public static void AddApp(
        Func<string, Delegate, Action<FunctionBuilder>, object> addFunction,
        Func<
            string,
            Func<WorkflowContext, string, Task>,
            Action<FunctionBuilder>,
            object
        > addWorkflow
    )
    {
        ArgumentNullException.ThrowIfNull(addFunction);
        ArgumentNullException.ThrowIfNull(addWorkflow);
        OrderApp.Add(addFunction, addWorkflow);
    }

    /// <summary>Runs the commands of a case in the host program, until the standard input ends.</summary>
    /// <param name="services">The services of the started host.</param>
    public static Task ServeAsync(IServiceProvider services)
    {
        ArgumentNullException.ThrowIfNull(services);
        return HostCommands.ServeAsync(services);
    }
}
