using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds I/O in workflow code, and tasks that the workflow context did not create.</summary>
/// <remarks>
/// A task is reported where it is created, not where it is awaited. The analyzer therefore does not
/// have to follow tasks through variables and collections.
/// </remarks>
internal static class UnrecordedEffects
{
    private static readonly string[] Clients =
    [
        "Microsoft.EntityFrameworkCore.DbContext",
        "Microsoft.EntityFrameworkCore.DbSet",
        "System.Data.Common.DbCommand",
        "System.Data.Common.DbConnection",
        "System.Data.Common.DbDataSource",
        "System.Data.Common.DbTransaction",
        "System.Data.IDbCommand",
        "System.Data.IDbConnection",
        "System.Diagnostics.Process",
        "System.IO.Directory",
        "System.IO.File",
        "System.IO.FileSystemInfo",
        "System.Net.Dns",
        "System.Net.Http.HttpMessageInvoker",
        "System.Net.Mail.SmtpClient",
        "System.Net.Sockets.Socket",
        "System.Net.Sockets.TcpClient",
        "System.Net.Sockets.UdpClient",
    ];

    private static readonly string[] Streams =
    [
        "System.IO.Stream",
        "System.IO.StreamReader",
        "System.IO.StreamWriter",
    ];

    /// <inheritdoc cref="UnrepeatableValues.Check"/>
    public static Diagnostic? Check(IOperation operation, string flow, WorkflowCode code)
    {
        if (operation is IAwaitOperation { Operation: var task })
        {
            return code.IsShared(task)
                ? Diagnostic.Create(
                    Rules.WorkflowEffect,
                    operation.Syntax.GetLocation(),
                    operation.Syntax,
                    $"await the task in '{flow}.Step', or use '{flow}.WaitForEvent'"
                )
                : null;
        }

        return MemberUse.Of(operation) is { } use && (IsIo(use, code) || CreatesTask(use, code))
            ? use.Report(Rules.WorkflowEffect, FixOf(use, flow))
            : null;
    }

    private static string FixOf(MemberUse use, string flow) =>
        use.InputTypes.Any(type => type.Is("Waverless.Invocations.IFunctionInvoker"))
            ? $"use '{flow}.Call'"
        : use.InputTypes.Any(type => type.Is("Waverless.Kv.IKvStore"))
            ? $"move it into '{flow}.Step', or write keys with '{flow}.Write'"
        : $"move it into '{flow}.Step'";

    private static bool IsIo(MemberUse use, WorkflowCode code) =>
        (use.Type, use.Member.Name) switch
        {
            (_, "Dispose" or "DisposeAsync") => false,
            ("System.IO.FileStream", MemberUse.New) => true,
            ("System.IO.StreamReader" or "System.IO.StreamWriter", MemberUse.New) =>
                use.Parameters.Any(one => one.Name == "path"),
            (_, MemberUse.New) => false,
            ("System.Console", "Read" or "ReadLine" or "ReadKey") => true,
            ("System.Environment", "GetEnvironmentVariable" or "GetEnvironmentVariables") => true,
            ("System.IO.Path", "Exists" or "GetTempFileName") => true,
            _ when use.Member is IPropertySymbol property => property.Type.Is(
                "Microsoft.EntityFrameworkCore.DbSet"
            )
                || (
                    property.Name is "Exists" or "Length"
                    && property.ContainingType.Is("System.IO.FileSystemInfo")
                ),
            _ => TargetOf(use).Is(Clients)
                || (TargetOf(use).Is(Streams) && code.IsShared(use.Receiver)),
        };

    /// <summary>Returns the type that declares a method, or that the method extends.</summary>
    private static ITypeSymbol TargetOf(MemberUse use) =>
        use.Member is IMethodSymbol { IsExtensionMethod: true, Parameters.IsEmpty: false } method
            ? method.Parameters[0].Type
            : use.Member.ContainingType;

    /// <summary>
    /// Returns whether a method returns a task that cannot come from the workflow context.
    /// </summary>
    private static bool CreatesTask(MemberUse use, WorkflowCode code)
    {
        // Check the return type of the generic definition. For example, Queue<Task>.Dequeue only
        // returns an existing task. Its definition returns T, so the call is not reported.
        if (
            use.Member.OriginalDefinition
                is not IMethodSymbol { MethodKind: MethodKind.Ordinary } method
            || !method.ReturnType.IsAwaitable()
            || use.Type
                is "System.Threading.Tasks.Task"
                    or "System.Threading.Tasks.ValueTask"
                    or "System.Linq.AsyncEnumerable"
            || use.GetsContext
            || use.InputTypes.Any(Symbols.HasTasks)
        )
        {
            return false;
        }

        // Static methods, such as those of JsonSerializer, get their stream as the first argument.
        var target = use.Receiver ?? (use.Arguments.Count > 0 ? use.Arguments[0].Value : null);
        return target is null || !BelongsToWorkflow(target, code);
    }

    /// <summary>
    /// Returns whether workflow code may await an object's tasks. True for objects created with the
    /// workflow context, and for a few in-memory types such as <c>MemoryStream</c>, whose tasks
    /// complete on the workflow's thread.
    /// </summary>
    private static bool BelongsToWorkflow(IOperation value, WorkflowCode code)
    {
        if (code.IsShared(value) || MemberUse.Of(code.OriginOf(value)) is not { } origin)
        {
            return false;
        }

        return origin.Member.Name == MemberUse.New
            ? origin.GetsContext
                || origin.Type
                    is "System.IO.MemoryStream"
                        or "System.IO.StringReader"
                        or "System.IO.StringWriter"
                        or "System.Threading.SemaphoreSlim"
            : origin.Member.ContextParameter() is not null
                && value.Type is { TypeKind: TypeKind.Interface } or { IsAbstract: true };
    }
}
