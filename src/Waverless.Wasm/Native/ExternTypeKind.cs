namespace Waverless.Wasm.Native;

/// <summary>Kind of an import or export, with its number in the binary format.</summary>
internal enum ExternTypeKind : byte
{
    Function = 0,
    Table = 1,
    Memory = 2,
    Global = 3,
    Tag = 4,
}
