namespace Waverless.Scripts.CSharp.Compiling;

// The compiler in the sandbox includes this file too.

/// <summary>The input of the compiler.</summary>
/// <param name="Grants">Source that declares the app's grants.</param>
/// <param name="Files">Source files, libraries and their symbols, sorted by path.</param>
internal sealed record CompilerRequest(string Grants, List<CompilerFile> Files)
{
    public const string EntrySource = "app.cs";
    public const string EntryLibrary = "script.dll";

    public static CompilerRequest Read(BinaryReader reader) =>
        new(reader.ReadString(), reader.ReadList(CompilerFile.Read));

    public void Write(BinaryWriter writer)
    {
        writer.Write(Grants);
        writer.WriteList(Files, file => file.Write(writer));
    }
}

internal sealed record CompilerFile(string Path, byte[] Content)
{
    public bool IsSource => Path.EndsWith(".cs", StringComparison.OrdinalIgnoreCase);

    public bool IsLibrary => Path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase);

    public static CompilerFile Read(BinaryReader reader) =>
        new(reader.ReadString(), reader.ReadBlock());

    public void Write(BinaryWriter writer)
    {
        writer.Write(Path);
        writer.WriteBlock(Content);
    }
}

/// <summary>The output of the compiler. The first assembly is the script.</summary>
internal sealed record CompilerResult(
    List<CompilerDiagnostic> Errors,
    List<CompilerDiagnostic> Warnings,
    List<ScriptAssembly> Assemblies,
    List<CompiledFunction> Functions
)
{
    public static CompilerResult Read(BinaryReader reader) =>
        new(
            reader.ReadList(CompilerDiagnostic.Read),
            reader.ReadList(CompilerDiagnostic.Read),
            reader.ReadList(ScriptAssembly.Read),
            reader.ReadList(CompiledFunction.Read)
        );

    public void Write(BinaryWriter writer)
    {
        writer.WriteList(Errors, error => error.Write(writer));
        writer.WriteList(Warnings, warning => warning.Write(writer));
        writer.WriteList(Assemblies, assembly => assembly.Write(writer));
        writer.WriteList(Functions, function => function.Write(writer));
    }
}

/// <summary>An error or warning. Line and column start at 1, and are 0 if unknown.</summary>
internal sealed record CompilerDiagnostic(string File, int Line, int Column, string Message)
{
    public static CompilerDiagnostic Read(BinaryReader reader) =>
        new(reader.ReadString(), reader.ReadInt32(), reader.ReadInt32(), reader.ReadString());

    public void Write(BinaryWriter writer)
    {
        writer.Write(File);
        writer.Write(Line);
        writer.Write(Column);
        writer.Write(Message);
    }
}

/// <summary>An assembly that the engine loads for a script.</summary>
/// <param name="Name">Simple name of the assembly.</param>
/// <param name="Image">Content of the DLL.</param>
/// <param name="Symbols">Portable PDB. Null if there is none.</param>
internal sealed record ScriptAssembly(string Name, byte[] Image, byte[]? Symbols)
{
    public static ScriptAssembly Read(BinaryReader reader) =>
        new(
            reader.ReadString(),
            reader.ReadBlock(),
            reader.ReadBlock() is [_, ..] symbols ? symbols : null
        );

    public void Write(BinaryWriter writer)
    {
        writer.Write(Name);
        writer.WriteBlock(Image);
        writer.WriteBlock(Symbols ?? []);
    }
}

/// <summary>A function, with the metadata token and the position of its method.</summary>
internal sealed record CompiledFunction(string Name, int Token, string File, int Line, int Column)
{
    public static CompiledFunction Read(BinaryReader reader) =>
        new(
            reader.ReadString(),
            reader.ReadInt32(),
            reader.ReadString(),
            reader.ReadInt32(),
            reader.ReadInt32()
        );

    public void Write(BinaryWriter writer)
    {
        writer.Write(Name);
        writer.Write(Token);
        writer.Write(File);
        writer.Write(Line);
        writer.Write(Column);
    }
}

/// <summary>Reads and writes the parts of the compiler's messages.</summary>
internal static class CompilerMessages
{
    public static byte[] Encode(Action<BinaryWriter> write)
    {
        using var stream = new MemoryStream();

        // Unlike the default, this encoding accepts a lone surrogate that a diagnostic quotes.
        using var writer = new BinaryWriter(stream, System.Text.Encoding.UTF8);
        write(writer);
        return stream.ToArray();
    }

    public static T Decode<T>(byte[] message, Func<BinaryReader, T> read)
    {
        using var reader = new BinaryReader(new MemoryStream(message));
        return read(reader);
    }

    public static List<T> ReadList<T>(this BinaryReader reader, Func<BinaryReader, T> read)
    {
        var items = new List<T>();
        for (var count = reader.ReadLength(); count > 0; count--)
        {
            items.Add(read(reader));
        }

        return items;
    }

    public static void WriteList<T>(this BinaryWriter writer, List<T> items, Action<T> write)
    {
        writer.Write(items.Count);
        items.ForEach(write);
    }

    public static byte[] ReadBlock(this BinaryReader reader) =>
        reader.ReadBytes(reader.ReadLength());

    public static void WriteBlock(this BinaryWriter writer, byte[] block)
    {
        writer.Write(block.Length);
        writer.Write(block);
    }

    private static int ReadLength(this BinaryReader reader) =>
        reader.ReadInt32() is >= 0 and var length && length <= reader.BaseStream.Length
            ? length
            : throw new EndOfStreamException();
}
