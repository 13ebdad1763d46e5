using System.Reflection;
using System.Runtime.InteropServices;

namespace Waverless.Scripts.Compiler;

/// <summary>
/// The methods that the host calls. The argument points to the address and length of the input, which a
/// method replaces with those of its output.
/// </summary>
internal static unsafe class Entry
{
    public static void AddReference(int* block) => Framework.Add(block[0], block[1]);

    /// <summary>Prepares the compiler for its memory image. Outputs the errors of the samples.</summary>
    public static void WarmUp(int* block)
    {
        Return(block, () => Samples.Compile());
        GC.Collect();
    }

    public static void Compile(int* block)
    {
        var request = new ReadOnlySpan<byte>((void*)block[0], block[1]).ToArray();
        Return(
            block,
            () => ScriptCompilation.Run(CompilerMessages.Decode(request, CompilerRequest.Read))
        );
    }

    private static void Return(int* block, Func<CompilerResult> compile)
    {
        // Roslyn blocks on tasks while it writes symbols. The only thread can run such a task inline, but
        // only from within a work item of the thread pool.
        var task = Task.Run(() => CompilerMessages.Encode(compile().Write));
        var dispatch = Type.GetType("System.Threading.ThreadPoolWorkQueue", throwOnError: true)!
            .GetMethod("Dispatch", BindingFlags.Static | BindingFlags.NonPublic)!;
        while (!task.IsCompleted)
        {
            dispatch.Invoke(null, null);
        }

#pragma warning disable VSTHRD002 // The task has completed.
        var output = task.Exception?.InnerException is { } error ? Describe(error) : task.Result;
#pragma warning restore VSTHRD002
        block[0] = (int)GCHandle.Alloc(output, GCHandleType.Pinned).AddrOfPinnedObject();
        block[1] = output.Length;
    }

    private static byte[] Describe(Exception error)
    {
        var report = new Report("");
        report.Error(
            "",
            error is InsufficientExecutionStackException or StackOverflowException
                ? "The code is nested too deeply to compile. Split long expressions."
                : $"The compiler failed on this script: {error.GetType().Name}: {error.Message}"
        );
        return CompilerMessages.Encode(report.ToResult([], []).Write);
    }
}
