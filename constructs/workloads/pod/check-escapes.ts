import type { Draft } from "../../core/draft.ts";

/** Warns of `$$` in a variable or in the words of a command. The value stays as it is, because a program may mean the escape. */
export function checkEscapes(draft: Draft, fieldPath: string, value: unknown): void {
  if (!Array.isArray(value)) checkWord(draft, fieldPath, value);
  else for (const [index, word] of value.entries()) checkWord(draft, `${fieldPath}.${index}`, word);
}

function checkWord(draft: Draft, fieldPath: string, value: unknown): void {
  // Four dollar signs are what the fix asks for.
  if (typeof value !== "string" || !value.replaceAll("$$$$", "").includes("$$")) return;
  draft.report("dollar-escape", fieldPath, {
    message: 'the kubelet reduces each "$$" to "$" before the container sees the value',
    fix: 'Write "$$$$" to get "$$". If you intend the escape, as in "$$(NAME)", suppress this finding with the construct\'s `allow` property',
  });
}
