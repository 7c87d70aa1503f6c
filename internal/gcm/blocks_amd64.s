//go:build !purego

#include "textflag.h"

// NEXT_KEY makes the next round key of X0 (FIPS 197, section 5.2), and stores it.
#define NEXT_KEY(rcon, offset) \
	AESKEYGENASSIST $rcon, X0, X1; \
	PSHUFD          $0xff, X1, X1; \
	MOVO            X0, X2;        \
	PSLLO           $4, X2;        \
	PXOR            X2, X0;        \
	MOVO            X0, X2;        \
	PSLLO           $8, X2;        \
	PXOR            X2, X0;        \
	PXOR            X1, X0;        \
	MOVOU           X0, offset(DI)

// func expandKey(keys *roundKeys, key *[16]byte)
TEXT ·expandKey(SB), NOSPLIT, $0-16
	MOVQ  keys+0(FP), DI
	MOVQ  key+8(FP), SI
	MOVOU (SI), X0
	MOVOU X0, (DI)
	NEXT_KEY(0x01, 16)
	NEXT_KEY(0x02, 32)
	NEXT_KEY(0x04, 48)
	NEXT_KEY(0x08, 64)
	NEXT_KEY(0x10, 80)
	NEXT_KEY(0x20, 96)
	NEXT_KEY(0x40, 112)
	NEXT_KEY(0x80, 128)
	NEXT_KEY(0x1b, 144)
	NEXT_KEY(0x36, 160)
	RET

#define ROUND(instruction, offset) \
	MOVOU       offset(SI), X1; \
	instruction X1, X0

// func encryptBlocks(keys *roundKeys, blocks []byte)
TEXT ·encryptBlocks(SB), NOSPLIT, $0-32
	MOVQ keys+0(FP), SI
	MOVQ blocks_base+8(FP), DI
	MOVQ blocks_len+16(FP), CX

next:
	SUBQ  $16, CX
	JLT   done
	MOVOU (DI), X0
	ROUND(PXOR, 0)
	ROUND(AESENC, 16)
	ROUND(AESENC, 32)
	ROUND(AESENC, 48)
	ROUND(AESENC, 64)
	ROUND(AESENC, 80)
	ROUND(AESENC, 96)
	ROUND(AESENC, 112)
	ROUND(AESENC, 128)
	ROUND(AESENC, 144)
	ROUND(AESENCLAST, 160)
	MOVOU X0, (DI)
	ADDQ  $16, DI
	JMP   next

done:
	RET

DATA reversed<>+0(SB)/8, $0x08090a0b0c0d0e0f
DATA reversed<>+8(SB)/8, $0x0001020304050607
GLOBL reversed<>(SB), RODATA|NOPTR, $16

// FOLD divides X0 by x^64 modulo the polynomial of POLYVAL, whose middle terms are in X6.
#define FOLD \
	MOVO      X0, X1;        \
	PCLMULQDQ $0x00, X6, X1; \
	PSHUFD    $0x4e, X0, X0; \
	PXOR      X1, X0

// func hashBlocks(sum, key *element, blocks []byte)
TEXT ·hashBlocks(SB), NOSPLIT, $0-40
	MOVQ  sum+0(FP), DI
	MOVQ  key+8(FP), AX
	MOVQ  blocks_base+16(FP), SI
	MOVQ  blocks_len+24(FP), CX
	MOVOU (DI), X0
	MOVOU (AX), X5
	MOVQ  $0xc200000000000000, AX
	MOVQ  AX, X6
	MOVOU reversed<>(SB), X7

next:
	SUBQ   $16, CX
	JLT    done
	MOVOU  (SI), X1
	PSHUFB X7, X1
	PXOR   X1, X0

	// The product with the key: its high half in X3, its low half in X0.
	MOVO      X0, X1
	MOVO      X0, X2
	MOVO      X0, X3
	PCLMULQDQ $0x00, X5, X0
	PCLMULQDQ $0x01, X5, X1
	PCLMULQDQ $0x10, X5, X2
	PCLMULQDQ $0x11, X5, X3
	PXOR      X2, X1
	MOVO      X1, X2
	PSLLO     $8, X1
	PSRLO     $8, X2
	PXOR      X1, X0
	PXOR      X2, X3

	FOLD
	FOLD
	PXOR X3, X0
	ADDQ $16, SI
	JMP  next

done:
	MOVOU X0, (DI)
	RET
