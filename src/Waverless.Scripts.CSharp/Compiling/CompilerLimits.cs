namespace Waverless.Scripts.CSharp.Compiling;

/// <summary>The limits of one compilation. The compiler in the sandbox includes this file too.</summary>
internal static class CompilerLimits
{
    public const int SourceBytesMax = 512 << 10;
    public const int NestingMax = 200;
    public const int SyntaxDepthMax = 2_500;
    public const int LambdaNestingMax = 10;
    public const int MemoryBytesMax = 256 << 20;

    /// <summary>Maximum size of the compiled script and its symbols, without deployed libraries.</summary>
    public const int OutputBytesMax = 16 << 20;

    public const int DiagnosticsMax = 50;
    public const int MessageLengthMax = 1_000;
}
