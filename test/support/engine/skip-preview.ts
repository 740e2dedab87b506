/** The only place where the tests name this flag. `test/scripts/previews.test.ts` checks that. */
export const skipPreviewFlag = "--skip-preview";

/**
 * The flag that skips a command's preview. Users run the preview, and one that fails blocks their update, so a test
 * that skips it says why.
 */
export function skipPreview({ because }: { readonly because: string }): string {
  if (because.trim() === "") throw new Error("Cannot skip the preview: the test gives no reason");
  return skipPreviewFlag;
}
